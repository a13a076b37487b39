# sql: what router and shard must agree on byte for byte.
file(GLOB_RECURSE SQL_SOURCES CONFIGURE_DEPENDS *.c *.cc)

# The first rows of spatial_ref_sys are made from PROJ's database. Only this program links PROJ.
list(FILTER SQL_SOURCES EXCLUDE REGEX "/make_rows\\.c$")
add_executable(sherd_make_rows spatial/catalog/make_rows.c)
target_link_libraries(sherd_make_rows PRIVATE sherd_flags sherd_ext_proj PkgConfig::ZLIB m)
add_custom_command(OUTPUT spatial_ref_sys.c COMMAND sherd_make_rows ${SHERD_PROJ_DATA} spatial_ref_sys.c
  DEPENDS spatial/catalog/make_rows.c ${SHERD_PROJ_DATA}/proj.db VERBATIM COMMENT "PROJ: the rows of spatial_ref_sys")
set_source_files_properties(${CMAKE_CURRENT_BINARY_DIR}/spatial_ref_sys.c PROPERTIES COMPILE_OPTIONS -w)
list(APPEND SQL_SOURCES ${CMAKE_CURRENT_BINARY_DIR}/spatial_ref_sys.c)
set_source_files_properties(spatial/grids.c PROPERTIES COMPILE_DEFINITIONS "PROJ_FILES=${SHERD_PROJ_FILES}")
set_source_files_properties(spatial/library.c PROPERTIES COMPILE_DEFINITIONS "SYSTEM_LIBRARIES=\"/usr/lib/${CMAKE_LIBRARY_ARCHITECTURE}\"")
file(GLOB GEOS_SOURCES CONFIGURE_DEPENDS spatial/geos/*.c)
set_source_files_properties(${GEOS_SOURCES} spatial/formats/tile.c PROPERTIES COMPILE_OPTIONS "-isystem;${SHERD_GEOS_HEADERS}")

# The shipped time zones are packed from a pinned package, whatever tzdata this machine has.
list(FILTER SQL_SOURCES EXCLUDE REGEX "/make_zones\\.c$")
sherd_executable(sherd_make_zones SOURCES datetime/make_zones.c LINK sherd::base)
set_target_properties(sherd_make_zones PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_CURRENT_BINARY_DIR})
file(GLOB zone_code ${CMAKE_SOURCE_DIR}/base/zone/*)
add_custom_command(OUTPUT zones.packed COMMAND sherd_make_zones ${SHERD_ZONEINFO} zones.packed
  DEPENDS ${zone_code} ${SHERD_ZONEINFO}/tzdata.zi VERBATIM COMMENT "tzdata: the shipped time zones")
list(APPEND SQL_SOURCES ${CMAKE_CURRENT_BINARY_DIR}/zones.packed)
set_source_files_properties(datetime/zones.c PROPERTIES
  COMPILE_OPTIONS --embed-dir=${CMAKE_CURRENT_BINARY_DIR} OBJECT_DEPENDS ${CMAKE_CURRENT_BINARY_DIR}/zones.packed)

sherd_library(sql
  SOURCES ${SQL_SOURCES}
  LINK sherd::base
  PRIVATE_LINK PkgConfig::EXPAT PkgConfig::GMP PkgConfig::XXHASH PkgConfig::OPENSSL m
               PkgConfig::ZLIB PkgConfig::CRYPT PkgConfig::XML sherd_ext_stemmer PkgConfig::ICU
)
add_dependencies(sherd_sql absent_tiff absent_curl-gnutls) # spatial/library.c loads them.
target_compile_definitions(sherd_sql PRIVATE SHERD_CLIENT_CODE=1) # docs/operating/faults.md, "Internal errors"

# These define sin() and its kin for the whole program. Link-time optimization could drop a definition before the
# compiler makes a call of it.
target_link_libraries(sherd_sql PRIVATE PkgConfig::MPFR)
set_source_files_properties(numeric/exact_math.c PROPERTIES COMPILE_OPTIONS "-fno-builtin;-fno-lto")
set_source_files_properties(numeric/estimates.c PROPERTIES COMPILE_OPTIONS "-O2;-ffp-contract=off;-fno-math-errno")

# The loops over the elements of vectors are vectorized by the compiler, so they are optimized in every build. With AVX-512 it
# would also fuse multiplications and additions, and results would then depend on the processor.
set_source_files_properties(vector/codes.c vector/kernels.c vector/train.c vector/tree.c vector/value.c
  PROPERTIES COMPILE_OPTIONS "-O3;-ffp-contract=off")
# The terms of the spatial index are stored, so they must not depend on the processor either.
set_source_files_properties(spatial/earth/sphere.c spatial/index/cells.c PROPERTIES COMPILE_OPTIONS -ffp-contract=off)
