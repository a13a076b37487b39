# Build rules of sherd: warning set, hardening, sanitizers, and the functions that declare targets.
# Every target of ours links sherd_flags PRIVATE. Only what decides stored bytes is a global flag.

# scripts/check-tools.sh says the same before anything is installed. clang is for the presets fuzz and coverage.
set(oldest_GNU 16)
set(oldest_Clang 22)
foreach(language C CXX)
  set(id ${CMAKE_${language}_COMPILER_ID})
  if(NOT CMAKE_${language}_COMPILER_VERSION VERSION_GREATER_EQUAL "${oldest_${id}}" OR NOT oldest_${id})
    message(FATAL_ERROR "sherd needs GCC ${oldest_GNU} or later, but ${CMAKE_${language}_COMPILER} is version "
      "${CMAKE_${language}_COMPILER_VERSION}. Delete ${CMAKE_BINARY_DIR}, which remembers its compiler. "
      "Then scripts/check-tools.sh tells whether the one in PATH is new enough.")
  endif()
endforeach()

# Libraries are the system's. CMake would also search its own folder, where conda-forge's CMake has another OpenSSL, libcurl and so on.
set(CMAKE_SYSTEM_PREFIX_PATH /usr/local /usr /)

include(CheckLinkerFlag)
find_package(PkgConfig REQUIRED)
find_package(Threads REQUIRED)

option(SHERD_TESTS "build the tests" ON)
option(SHERD_WERROR "warnings are errors" OFF)
option(SHERD_LTO "link the release build of sherdd with link-time optimization, for packages and benchmarks" OFF)
option(SHERD_FUZZ "build the libFuzzer targets (needs clang)" OFF)
option(SHERD_COVERAGE "count the lines that run, for scripts/coverage.py (needs clang)" OFF)
option(SHERD_COUNT_BLOCKS "count basic blocks, for the cost model; only scale_sim links then" OFF)
set(SHERD_SANITIZE "" CACHE STRING "address | thread | empty")

set(CMAKE_C_STANDARD 23)
set(CMAKE_C_STANDARD_REQUIRED ON)
set(CMAKE_C_EXTENSIONS ON) # _GNU_SOURCE interfaces of glibc
set(CMAKE_C_VISIBILITY_PRESET hidden)
set(CMAKE_CXX_STANDARD 23) # LevelDB and its wrapper in base/
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
set(CMAKE_CXX_VISIBILITY_PRESET hidden)
set(CMAKE_CXX_LINKER_PREFERENCE_PROPAGATES OFF)
set(CMAKE_POSITION_INDEPENDENT_CODE ON)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin)

find_program(CCACHE_PROGRAM ccache)
if(CCACHE_PROGRAM)
  set(launcher CCACHE_DEPEND=1 ${CCACHE_PROGRAM}) # On a miss, it then does not run the preprocessor a second time.
  # Clones in different folders share cached objects if no object names its clone: ccache makes the compiler's paths
  # relative, and the debug information is relative to the top folder. A user's own CCACHE_BASEDIR is left alone.
  if(NOT DEFINED ENV{CCACHE_BASEDIR} AND NOT SHERD_COVERAGE)
    list(PREPEND launcher CCACHE_BASEDIR=${CMAKE_SOURCE_DIR})
    add_compile_options(-fdebug-prefix-map=${CMAKE_SOURCE_DIR}=.)
  endif()
  set(CMAKE_C_COMPILER_LAUNCHER env ${launcher})
  set(CMAKE_CXX_COMPILER_LAUNCHER env ${launcher})
endif()

# Each of the test programs links most of the product, which mold does in a third of the time, and a thin archive copies no objects.
# What is shipped keeps the system's linker and whole archives, which libraries.ld needs; there, only the tests use mold.
check_linker_flag(C -fuse-ld=mold SHERD_HAS_MOLD)
if(SHERD_HAS_MOLD AND NOT SHERD_FUZZ)
  set(SHERD_FAST_LINKER " -fuse-ld=mold -Wl,--no-threads")
endif()
if(NOT CMAKE_BUILD_TYPE STREQUAL "Release")
  string(APPEND CMAKE_EXE_LINKER_FLAGS "${SHERD_FAST_LINKER}")
  foreach(language C CXX)
    set(CMAKE_${language}_ARCHIVE_CREATE "<CMAKE_AR> qcT <TARGET> <OBJECTS>")
    set(CMAKE_${language}_ARCHIVE_APPEND "<CMAKE_AR> qT <TARGET> <OBJECTS>")
    set(CMAKE_${language}_ARCHIVE_FINISH "")
  endforeach()
endif()

# What depends on the processor. Nodes must compute the same bytes everywhere, so on others than x86-64 a char is signed too, and
# a multiplication and an addition are not fused.
if(CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64")
  set(SHERD_BRANCH_PROTECTION -fcf-protection)
else()
  add_compile_options(-fsigned-char -ffp-contract=off)
  if(CMAKE_SYSTEM_PROCESSOR STREQUAL "aarch64")
    set(SHERD_BRANCH_PROTECTION -mbranch-protection=standard)
  endif()
endif()

# An initializer clears the whole object, also its padding and the rest of a union. Without this, GCC clears only the first member
# of a union for {0}. It applies to the libraries that are compiled here too, which were written for the older rule. clang always does it.
add_compile_options($<$<C_COMPILER_ID:GNU>:-fzero-init-padding-bits=all>)

add_library(sherd_flags INTERFACE)
target_compile_definitions(sherd_flags INTERFACE _GNU_SOURCE $<$<COMPILE_LANGUAGE:CXX>:_GLIBCXX_ASSERTIONS>)
# C++ gets no strict flexible arrays, because LevelDB's skip list ends in an array that is declared with one element.
target_compile_options(sherd_flags INTERFACE
  -Wall -Wextra -Wshadow -Wconversion -Wno-sign-conversion
  $<$<COMPILE_LANGUAGE:C>:-Wstrict-prototypes -Wmissing-prototypes>
  -Wvla -Wformat=2 -Wimplicit-fallthrough -Wundef -Wpointer-arith
  -Wcast-align -Wwrite-strings -fno-omit-frame-pointer -fno-strict-aliasing
  $<$<COMPILE_LANGUAGE:C>:-fstrict-flex-arrays=3> $<$<C_COMPILER_ID:GNU>:-Wtrampolines -Wbidi-chars=any>)
# clang ignores the comments that mark uthash's fall-throughs, and objects to an enum constant in a floating-point expression.
target_compile_options(sherd_flags INTERFACE $<$<C_COMPILER_ID:Clang>:-Wno-implicit-fallthrough -Wno-enum-float-conversion>)
# GCC moves the two words of a slice or a datum as one vector, which stalls when they were just stored apart.
target_compile_options(sherd_flags INTERFACE $<$<AND:$<C_COMPILER_ID:GNU>,$<CONFIG:Release>>:-fno-tree-slp-vectorize>)
# For files that put a local variable on a list. GCC does not see that it is taken off again.
set(SHERD_LISTS_ON_STACK $<$<C_COMPILER_ID:GNU>:-Wno-dangling-pointer>)
if(SHERD_WERROR)
  target_compile_options(sherd_flags INTERFACE -Werror)
endif()
if(SHERD_SANITIZE STREQUAL "address")
  # The pattern makes a variable that is read before it is set fail in every run: as a pointer, a bool or a length.
  target_compile_options(sherd_flags INTERFACE -fsanitize=address,undefined -fno-sanitize-recover=undefined -ftrivial-auto-var-init=pattern)
  target_link_options(sherd_flags INTERFACE -fsanitize=address,undefined)
  target_compile_definitions(sherd_flags INTERFACE SHERD_ASAN=1)
elseif(SHERD_SANITIZE STREQUAL "thread")
  # With -fsanitize=thread gcc sees variables as unset that the address build proves set.
  target_compile_options(sherd_flags INTERFACE -fsanitize=thread -Wno-maybe-uninitialized)
  target_link_options(sherd_flags INTERFACE -fsanitize=thread)
  target_compile_definitions(sherd_flags INTERFACE SHERD_TSAN=1)
else()
  target_compile_options(sherd_flags INTERFACE
    -fstack-protector-strong -fstack-clash-protection ${SHERD_BRANCH_PROTECTION}
    $<$<CONFIG:Release,RelWithDebInfo>:-U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=3>)
  target_link_options(sherd_flags INTERFACE -Wl,-z,relro,-z,now,-z,noexecstack)
endif()
# A small statement runs through hundreds of short functions, and inlining across files makes it a tenth cheaper. The objects also
# have ordinary code, with which all other programs are linked.
if(SHERD_LTO AND CMAKE_BUILD_TYPE STREQUAL "Release" AND CMAKE_C_COMPILER_ID STREQUAL "GNU" AND NOT SHERD_SANITIZE
   AND NOT SHERD_COUNT_BLOCKS)
  target_compile_options(sherd_flags INTERFACE -flto -ffat-lto-objects)
  target_link_options(sherd_flags INTERFACE $<IF:$<STREQUAL:$<TARGET_PROPERTY:NAME>,sherdd>,-flto=auto,-fno-lto>)
endif()
# The counters are mapped from a file, so a server that its test kills counts too.
if(SHERD_COVERAGE)
  target_compile_options(sherd_flags INTERFACE -fprofile-instr-generate -fcoverage-mapping "SHELL:-mllvm -runtime-counter-relocation")
  target_link_options(sherd_flags INTERFACE -fprofile-instr-generate)
endif()
if(SHERD_COUNT_BLOCKS)
  target_compile_options(sherd_flags INTERFACE -fsanitize-coverage=trace-pc)
  target_compile_definitions(sherd_flags INTERFACE SHERD_COUNT_BLOCKS=1)
endif()
if(SHERD_FUZZ)
  target_compile_options(sherd_flags INTERFACE -fsanitize=fuzzer-no-link)
endif()
# Debug and simulation builds walk structures (ASSERT_SLOW).
target_compile_definitions(sherd_flags INTERFACE $<$<CONFIG:Debug>:SHERD_SLOW_ASSERTS=1>)

# sherd_library(NAME SOURCES a.c ... LINK sherd_base ... PRIVATE_LINK PkgConfig::X ...)
# LINK is what the headers need too; PRIVATE_LINK stays behind the wrapper.
function(sherd_library name)
  cmake_parse_arguments(A "" "" "SOURCES;LINK;PRIVATE_LINK" ${ARGN})
  add_library(sherd_${name} STATIC ${A_SOURCES})
  add_library(sherd::${name} ALIAS sherd_${name})
  target_include_directories(sherd_${name} PUBLIC ${CMAKE_CURRENT_SOURCE_DIR}/include
                             PRIVATE ${CMAKE_CURRENT_SOURCE_DIR})
  target_link_libraries(sherd_${name} PUBLIC ${A_LINK} PRIVATE sherd_flags ${A_PRIVATE_LINK})
endfunction()

# sherd_executable(NAME SOURCES ... LINK ...)
function(sherd_executable name)
  cmake_parse_arguments(A "" "" "SOURCES;LINK" ${ARGN})
  add_executable(${name} ${A_SOURCES})
  target_link_libraries(${name} PRIVATE sherd_flags ${A_LINK})
  set_target_properties(${name} PROPERTIES POSITION_INDEPENDENT_CODE ON)
  target_link_options(${name} PRIVATE -pie)
endfunction()

include(libraries)
