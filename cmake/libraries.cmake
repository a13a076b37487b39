# Where the third-party libraries come from, and which of them are linked into the programs that are shipped.
#
# raft, ICU, the stemmer and PROJ decide stored bytes or consensus, so every build has the versions of Debian 12. There, they
# are the system's packages. On any other system the same packages are unpacked under build/pinned, where all presets share them.
# LevelDB and libpg_query are compiled from source (leveldb.cmake, pg_query/), and GEOS is conda-forge's (spatial/geos.sh).
# All other libraries are the system's.

file(STRINGS /etc/os-release debian_12 REGEX "^VERSION_CODENAME=bookworm$")
if(NOT debian_12)
  set(recipe ${CMAKE_SOURCE_DIR}/cmake/pinned)
  set(architecture ${CMAKE_SYSTEM_PROCESSOR})
  string(REPLACE x86_64 amd64 architecture ${architecture})
  string(REPLACE aarch64 arm64 architecture ${architecture})
  file(SHA256 ${recipe}/libraries.txt list_hash)
  string(SUBSTRING ${list_hash} 0 12 list_hash)
  set(SHERD_PINNED ${CMAKE_SOURCE_DIR}/build/pinned/${architecture}-${list_hash})
  execute_process(COMMAND ${recipe}/prepare.sh ${recipe}/libraries.txt ${architecture} ${SHERD_PINNED} COMMAND_ERROR_IS_FATAL ANY)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${recipe}/libraries.txt ${SHERD_PINNED}/packages.txt)
  # Tests use the shared forms. Unlike RUNPATH, RPATH also finds the libraries that these need in their turn.
  add_link_options(-Wl,--disable-new-dtags)
endif()

# The time zones that sherdd embeds.
set(tzdata_list ${CMAKE_SOURCE_DIR}/cmake/pinned/tzdata.txt)
file(SHA256 ${tzdata_list} tzdata_hash)
string(SUBSTRING ${tzdata_hash} 0 12 tzdata_hash)
set(tzdata_prefix ${CMAKE_SOURCE_DIR}/build/pinned/tzdata-${tzdata_hash})
execute_process(COMMAND ${CMAKE_SOURCE_DIR}/cmake/pinned/prepare.sh ${tzdata_list} all ${tzdata_prefix} COMMAND_ERROR_IS_FATAL ANY)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${tzdata_list} ${tzdata_prefix}/packages.txt)
set(SHERD_ZONEINFO ${tzdata_prefix}/usr/share/zoneinfo)

# Sets `out` to the link items for a library: its archive in a target that sherd_link_in() was called for, else its shared form.
# Tests keep the shared forms, since ICU alone would add 35 MB to each of them.
function(sherd_either_form out shared)
  string(REGEX REPLACE "\\.so$" ".a" archive ${shared})
  if(NOT EXISTS ${archive})
    message(FATAL_ERROR "${archive} is missing: run scripts/install-packages.sh")
  endif()
  set_property(GLOBAL APPEND PROPERTY SHERD_ARCHIVES ${archive})
  set(${out} "$<IF:$<BOOL:$<TARGET_PROPERTY:SHERD_LINKS_IN>>,${archive},${shared}>" PARENT_SCOPE)
endfunction()

# Sets `out` to the real path of one of the compiler's libraries.
function(sherd_compiler_file out name)
  execute_process(COMMAND ${CMAKE_CXX_COMPILER} -print-file-name=${name}
    OUTPUT_VARIABLE path OUTPUT_STRIP_TRAILING_WHITESPACE COMMAND_ERROR_IS_FATAL ANY)
  if(NOT IS_ABSOLUTE ${path})
    message(FATAL_ERROR "${CMAKE_CXX_COMPILER} has no ${name}")
  endif()
  file(REAL_PATH ${path} ${out})
  return(PROPAGATE ${out})
endfunction()

# The system's libstdc++ and sanitizer libraries are older than the compiler. Programs that are not shipped search the compiler's folder.
sherd_compiler_file(shared_runtime libstdc++.so)
cmake_path(GET shared_runtime PARENT_PATH runtime_folder)
if(NOT runtime_folder MATCHES "^/usr/lib/")
  set(is_program "$<STREQUAL:$<TARGET_PROPERTY:TYPE>,EXECUTABLE>")
  add_link_options("$<$<AND:${is_program},$<NOT:$<BOOL:$<TARGET_PROPERTY:SHERD_LINKS_IN>>>>:LINKER:-rpath,${runtime_folder}>")
endif()

# CMake ends each link command with -lstdc++. A target that searches static-runtime/ first gets this copy of the archive for it.
# The server defines the source of std::random_device itself (sql/spatial/worker/serve.c). So the copy has its own under another
# name, which libraries.ld gives to programs that define none.
set(random_device _ZNSt13random_device9_M_getvalEv)
sherd_compiler_file(static_runtime libstdc++.a)
add_custom_command(OUTPUT static-runtime/libstdc++.a DEPENDS ${static_runtime}
  COMMAND ${CMAKE_OBJCOPY} --strip-debug --redefine-sym ${random_device}=default_random_device ${static_runtime} static-runtime/libstdc++.a
  VERBATIM)
add_custom_target(sherd_static_runtime DEPENDS static-runtime/libstdc++.a)

# The only C++ symbols that a program with its own libstdc++ exports. Any other, such as a destructor that was instantiated from a
# template, would make the shared libraries hand their objects to the wrong copy of libstdc++.
string(CONCAT exports
  "_Znwm*; _Znam*; _ZdlPv*; _ZdaPv*; "        # jemalloc's new and delete (server/CMakeLists.txt)
  "${random_device}; "
  "_ZN4absl*SetMutexDeadlockDetectionMode*;") # api/grpc_hub.c looks it up at run time.
file(CONFIGURE OUTPUT ${CMAKE_BINARY_DIR}/exports.list CONTENT "{ ${exports} };\n")
file(CONFIGURE OUTPUT ${CMAKE_BINARY_DIR}/exports.map CONTENT "{ global: ${exports} local: _Z*; };\n")

# In a release build the program gets its own copy of the pinned libraries and of gRPC. Loading gRPC's 45 shared libraries would
# double the time that it takes to start.
#
# It also gets the compiler's libstdc++, so that it runs where the system's is older. That copy is not exported: Snappy, GEOS and
# PROJ use the system's. Both copies share the unwinder in the system's libgcc_s, so an exception can pass from one to the other.
function(sherd_link_in target)
  if(CMAKE_BUILD_TYPE STREQUAL "Release" AND NOT SHERD_SANITIZE)
    set_property(TARGET ${target} PROPERTY SHERD_LINKS_IN ON)
    set_property(TARGET ${target} PROPERTY LINK_DEPENDS
      ${CMAKE_BINARY_DIR}/libraries.ld ${CMAKE_BINARY_DIR}/exports.list ${CMAKE_BINARY_DIR}/static-runtime/libstdc++.a)
    add_dependencies(${target} sherd_static_runtime)
    target_link_options(${target} PRIVATE -Wl,--as-needed -T${CMAKE_BINARY_DIR}/libraries.ld
      -L${CMAKE_BINARY_DIR}/static-runtime -Wl,--exclude-libs=libstdc++.a
      -Wl,--export-dynamic-symbol-list=${CMAKE_BINARY_DIR}/exports.list -Wl,--version-script=${CMAKE_BINARY_DIR}/exports.map)
    target_link_libraries(${target} PRIVATE m)
  endif()
endfunction()

# sherd_pinned_library(TARGET HEADER LIBRARIES name... [NEEDS item...]): NEEDS is what their archives call.
function(sherd_pinned_library target header)
  cmake_parse_arguments(A "" "" "LIBRARIES;NEEDS" ${ARGN})
  if(SHERD_PINNED)
    set(top ${SHERD_PINNED}/usr)
  else()
    set(top ${CMAKE_SYSROOT}/usr)
  endif()
  if(NOT EXISTS ${top}/include/${header})
    message(FATAL_ERROR "${top}/include/${header} is missing: run scripts/install-packages.sh")
  endif()
  add_library(${target} INTERFACE IMPORTED GLOBAL)
  target_include_directories(${target} INTERFACE ${top}/include)
  foreach(name IN LISTS A_LIBRARIES)
    sherd_either_form(item ${top}/lib/${CMAKE_LIBRARY_ARCHITECTURE}/lib${name}.so)
    target_link_libraries(${target} INTERFACE ${item})
  endforeach()
  target_link_libraries(${target} INTERFACE ${A_NEEDS})
endfunction()

pkg_check_modules(UV REQUIRED IMPORTED_TARGET libuv)
pkg_check_modules(PROTOBUFC REQUIRED IMPORTED_TARGET libprotobuf-c)
pkg_check_modules(GRPC REQUIRED IMPORTED_TARGET grpc)
pkg_check_modules(YAML REQUIRED IMPORTED_TARGET yaml-0.1)
pkg_check_modules(OPENSSL REQUIRED IMPORTED_TARGET openssl)
pkg_check_modules(ZLIB REQUIRED IMPORTED_TARGET zlib)
pkg_check_modules(ZSTD REQUIRED IMPORTED_TARGET libzstd)
pkg_check_modules(LZ4 REQUIRED IMPORTED_TARGET liblz4)
pkg_check_modules(ISAL REQUIRED IMPORTED_TARGET libisal)
pkg_check_modules(CURL REQUIRED IMPORTED_TARGET libcurl>=7.88)
# Only its headers: the server loads the library when a login needs it.
pkg_check_modules(LDAP REQUIRED ldap>=2.5)
pkg_check_modules(CJOSE REQUIRED IMPORTED_TARGET cjose>=0.6.2 jansson>=2.14)
pkg_check_modules(CRYPT REQUIRED IMPORTED_TARGET libxcrypt)
pkg_check_modules(XXHASH REQUIRED IMPORTED_TARGET libxxhash)
pkg_check_modules(EXPAT REQUIRED IMPORTED_TARGET expat)
pkg_check_modules(GMP REQUIRED IMPORTED_TARGET gmp)
pkg_check_modules(MICROHTTPD REQUIRED IMPORTED_TARGET libmicrohttpd)
pkg_check_modules(MPFR REQUIRED IMPORTED_TARGET mpfr>=4.2)
pkg_check_modules(EDIT REQUIRED IMPORTED_TARGET libedit)
pkg_check_modules(PQ REQUIRED IMPORTED_TARGET libpq)
if(SHERD_TESTS)
  pkg_check_modules(CMOCKA REQUIRED IMPORTED_TARGET cmocka)
endif()

# The hardening rules of replication/ are verified against exactly this version of raft.
if(NOT SHERD_PINNED)
  pkg_check_modules(PINNED REQUIRED raft=0.15.0 icu-uc=72.1)
endif()
sherd_pinned_library(PkgConfig::RAFT raft.h LIBRARIES raft NEEDS ${LZ4_LINK_LIBRARIES} ${UV_LINK_LIBRARIES})
sherd_pinned_library(PkgConfig::ICU unicode/ucol.h LIBRARIES icui18n icuuc icudata)
sherd_pinned_library(sherd_ext_stemmer libstemmer.h LIBRARIES stemmer)
add_subdirectory(${CMAKE_SOURCE_DIR}/cmake/pg_query pg_query)
add_subdirectory(${CMAKE_SOURCE_DIR}/cmake/spatial spatial)

# Debian 12's shared libxml2 would load a second ICU, of 33 MB, so it is linked in there. That of other systems may need another
# version of ICU than the pinned one.
pkg_check_modules(XML REQUIRED IMPORTED_TARGET libxml-2.0>=2.9.14)
if(debian_12)
  sherd_pinned_library(sherd_ext_xml libxml2/libxml/xpath.h LIBRARIES xml2 lzma NEEDS PkgConfig::ICU PkgConfig::ZLIB m)
  set_property(TARGET PkgConfig::XML PROPERTY INTERFACE_LINK_LIBRARIES sherd_ext_xml)
endif()

# What gRPC's security depends on (OpenSSL, c-ares, zlib) stays shared, so that the system's updates reach it. The archives of
# other systems need libraries that grpc.pc does not name, and a build there is for that system only, so it keeps the shared forms.
set(grpc_items)
foreach(item IN LISTS GRPC_LINK_LIBRARIES)
  if(debian_12 AND item MATCHES "/lib(grpc|gpr|upb|re2|address_sorting|absl_[a-z0-9_]+)\\.so$")
    sherd_either_form(item ${item})
  endif()
  list(APPEND grpc_items ${item})
endforeach()
set_property(TARGET PkgConfig::GRPC PROPERTY INTERFACE_LINK_LIBRARIES ${grpc_items})

# Two functions in assembly. The name of the shared form changes with each release of Boost, so it is never used.
find_library(FCONTEXT_ARCHIVE libboost_context.a REQUIRED)
add_library(sherd_ext_fcontext INTERFACE)
target_link_libraries(sherd_ext_fcontext INTERFACE ${FCONTEXT_ARCHIVE})

# The code of linked-in libraries gets a section of its own. base/loop/stack.c never abandons a fiber there, as it may hold a lock.
file(CONFIGURE OUTPUT ${CMAKE_BINARY_DIR}/libraries.ld CONTENT [[
PROVIDE(${random_device} = default_random_device);
SECTIONS {
  .text_of_libraries : {
    HIDDEN(sherd_libraries_start = .);
    */usr/lib/*.a:*(.text .text.*)
    *libpg_query.a:*(.text .text.*)
    *libstdc++.a:*(.text .text.*)
    *libgcc.a:*(.text .text.*)
    HIDDEN(sherd_libraries_end = .);
  }
} INSERT AFTER .text;
]])
