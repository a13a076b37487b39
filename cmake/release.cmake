# cmake -DSOURCE=dir -DVERSION=1.2.3 -DOUTPUT=file.c -P release.cmake
# Writes what base/release.h declares. The file is touched only when it changes.
execute_process(COMMAND git -C ${SOURCE} rev-parse --short=7 HEAD
  OUTPUT_VARIABLE commit OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_QUIET)
if(commit STREQUAL "")
  set(commit unknown)
endif()
file(CONFIGURE OUTPUT ${OUTPUT} CONTENT
  "#include \"base/release.h\"\nconst char release_version[] = \"${VERSION}\";\nconst char release_commit[] = \"${commit}\";
const char release_server_version[] = \"15.0 (sherd ${VERSION})\";
const char release_server_version_17[] = \"17.0 (sherd ${VERSION})\";\n")
