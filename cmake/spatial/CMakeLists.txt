# GEOS, PROJ and PROJ's data. The server loads them when it first needs them (sql/spatial/library.c), from lib/sherd/spatial and
# share/sherd/proj beside its bin/. The build folder gets the same two folders, so the tests run what is shipped.

if(SHERD_PINNED)
  set(top ${SHERD_PINNED}/usr)
else()
  set(top ${CMAKE_SYSROOT}/usr)
  pkg_check_modules(PINNED_SPATIAL REQUIRED proj=9.1.1) # sql/spatial/versions.h
endif()
set(SHERD_SPATIAL_LIBRARIES ${CMAKE_BINARY_DIR}/lib/sherd/spatial)
set(SHERD_PROJ_DATA ${CMAKE_BINARY_DIR}/share/sherd/proj)
file(MAKE_DIRECTORY ${SHERD_SPATIAL_LIBRARIES})

file(REAL_PATH ${top}/lib/${CMAKE_LIBRARY_ARCHITECTURE}/libproj.so.25 proj)
file(COPY_FILE ${proj} ${SHERD_SPATIAL_LIBRARIES}/libproj.so.25 ONLY_IF_DIFFERENT)
set(SHERD_SPATIAL_ORIGINALS ${top}/share/proj/proj.db ${proj})

execute_process(COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/geos.sh ${CMAKE_SYSTEM_PROCESSOR} COMMAND_ERROR_IS_FATAL ANY)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS geos.sh)
set(geos ${CMAKE_SOURCE_DIR}/build/geos/${CMAKE_SYSTEM_PROCESSOR})
set(SHERD_GEOS_HEADERS ${geos}/include)
# The whole folder is shipped, so another version must not stay in it.
file(GLOB others RELATIVE ${SHERD_SPATIAL_LIBRARIES} ${SHERD_SPATIAL_LIBRARIES}/libgeos*)
foreach(name IN LISTS others)
  if(NOT EXISTS ${geos}/lib/${name})
    file(REMOVE ${SHERD_SPATIAL_LIBRARIES}/${name})
  endif()
endforeach()
file(COPY ${geos}/lib/ DESTINATION ${SHERD_SPATIAL_LIBRARIES})

# The files are named, because a further grid in the system's folder would change results. Debian's three Swiss grids, of 10 MB,
# are left out: proj.db spells their names differently, so PROJ never finds them.
set(data proj.db proj.ini BETA2007.gsb egm96_15.gtx ntf_r93.gsb nzgd2kgrid0005.gsb
  CH GL27 ITRF2000 ITRF2008 ITRF2014 nad27 nad83 other.extra world)
set(SHERD_PROJ_FILES) # For sql/spatial/grids.c, as the elements of an array.
foreach(name ${data})
  file(SIZE ${top}/share/proj/${name} size)
  file(SHA256 ${top}/share/proj/${name} digest)
  string(APPEND SHERD_PROJ_FILES "{.name=\"${name}\",.size=${size},.sha256=\"${digest}\"},")
endforeach()
list(TRANSFORM data PREPEND ${top}/share/proj/)
file(COPY ${data} DESTINATION ${SHERD_PROJ_DATA})

# Debian's PROJ is linked with libtiff and with a second libcurl, in order to read and to download grids that sherd does not ship.
# Those two need some 30 other libraries, of which one is under the GPL. They are replaced by libraries in which each function that
# PROJ calls returns NULL, so it can neither open such a file nor start a request.
function(sherd_absent_library name soversion symbol_version)
  add_library(absent_${name} SHARED absent.c)
  set(script ${CMAKE_CURRENT_BINARY_DIR}/${name}.map)
  file(CONFIGURE OUTPUT ${script} CONTENT "${symbol_version} { global: ${ARGN}; local: *; };\n")
  list(TRANSFORM ARGN REPLACE ".+" "-Wl,--defsym=\\0=absent" OUTPUT_VARIABLE aliases)
  target_link_options(absent_${name} PRIVATE -Wl,--version-script=${script} ${aliases})
  set_target_properties(absent_${name} PROPERTIES OUTPUT_NAME ${name} SUFFIX .so.${soversion} C_VISIBILITY_PRESET default
    LIBRARY_OUTPUT_DIRECTORY ${SHERD_SPATIAL_LIBRARIES})
endfunction()
sherd_absent_library(tiff 6 LIBTIFF_4.0 TIFFClientOpen TIFFClose TIFFCurrentDirOffset TIFFGetField TIFFIsCODECConfigured TIFFIsTiled
  TIFFMergeFieldInfo TIFFReadDirectory TIFFReadEncodedStrip TIFFReadEncodedTile TIFFSetSubDirectory TIFFSetTagExtender
  TIFFStripSize64 TIFFTileSize64)
sherd_absent_library(curl-gnutls 4 CURL_GNUTLS_3 curl_easy_cleanup curl_easy_getinfo curl_easy_init curl_easy_perform curl_easy_setopt)

# For programs that are linked with PROJ. The server is not.
add_library(sherd_ext_proj INTERFACE)
target_include_directories(sherd_ext_proj SYSTEM INTERFACE ${top}/include)
target_link_libraries(sherd_ext_proj INTERFACE ${SHERD_SPATIAL_LIBRARIES}/libproj.so.25
  -Wl,--push-state,--no-as-needed absent_tiff absent_curl-gnutls -Wl,--pop-state)

return(PROPAGATE SHERD_SPATIAL_LIBRARIES SHERD_PROJ_DATA SHERD_PROJ_FILES SHERD_SPATIAL_ORIGINALS SHERD_GEOS_HEADERS)
