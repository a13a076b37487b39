# What `cmake --install` installs, and the Debian packages that `cpack` makes of it (docs/operating/install.md).
include(GNUInstallDirs)
set(made ${CMAKE_BINARY_DIR}/share)
set(package ${CMAKE_SOURCE_DIR}/config/package)
# For dpkg and pkg-config, 1.0.0~rc.1 is older than 1.0.0, and 1.0.0-rc.1 would be newer.
string(REPLACE - ~ SHERD_PACKAGE_VERSION ${SHERD_VERSION})

add_custom_command(OUTPUT ${made}/sherd.1 ${made}/sherdd.1 ${made}/sherd.bash ${made}/sherdd.bash ${made}/_sherd ${made}/_sherdd
  COMMAND ${CMAKE_SOURCE_DIR}/scripts/manuals.py ${CMAKE_RUNTIME_OUTPUT_DIRECTORY} ${made}
  DEPENDS sherd sherdd scripts/manuals.py VERBATIM)

# The notices of what is compiled or linked into each package. They do not go under share/doc, which slim container images leave out.
get_property(archives GLOBAL PROPERTY SHERD_ARCHIVES)
list(REMOVE_DUPLICATES archives)
set(in_all ${FCONTEXT_ARCHIVE} ${CMAKE_SYSROOT}/usr/include/uthash.h)
set(in_library ${in_all})
set(in_client ${archives})
list(FILTER in_client EXCLUDE REGEX "/lib(raft|icu[a-z0-9]*|stemmer)\\.a$")
list(APPEND in_client ${in_all})
set(in_server ${archives} ${in_all} ${SHERD_ZONEINFO}/tzdata.zi ${SHERD_SPATIAL_ORIGINALS} /usr/share/javascript/chart.js/chart.min.js)
if(JEMALLOC_LIBRARY)
  list(APPEND in_server ${JEMALLOC_LIBRARY})
endif()
foreach(component server client library)
  add_custom_command(OUTPUT ${made}/licenses/${component}.txt
    COMMAND ${CMAKE_SOURCE_DIR}/scripts/notices.py ${made}/licenses/${component}.txt ${in_${component}}
    DEPENDS scripts/notices.py ${in_${component}} VERBATIM)
  list(APPEND notices ${made}/licenses/${component}.txt)
  install(FILES ${made}/licenses/${component}.txt DESTINATION ${CMAKE_INSTALL_DATADIR}/sherd/licenses COMPONENT ${component})
  install(FILES ${package}/gcc-runtime.txt DESTINATION ${CMAKE_INSTALL_DATADIR}/sherd/licenses RENAME ${component}-gcc.txt
    COMPONENT ${component})
endforeach()

# Not installed: scripts/bundle.py puts it into the tarball.
add_library(sherd_glibc SHARED ${package}/glibc_fallback.c)
target_link_libraries(sherd_glibc PRIVATE sherd_flags m)
set_target_properties(sherd_glibc PROPERTIES OUTPUT_NAME sherd-glibc LIBRARY_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/lib)

add_custom_target(product ALL DEPENDS ${made}/sherd.1 ${notices})
add_dependencies(product sherd sherdd sherd_shared sherd_static sherd_glibc)

install(TARGETS sherdd COMPONENT server)
install(FILES ${made}/sherdd.1 DESTINATION ${CMAKE_INSTALL_MANDIR}/man1 COMPONENT server)
install(FILES ${package}/sherd.service DESTINATION lib/systemd/system COMPONENT server)
install(FILES ${package}/first.yaml ${package}/container-logger.yaml DESTINATION ${CMAKE_INSTALL_DATADIR}/sherd COMPONENT server)
install(DIRECTORY config/ DESTINATION ${CMAKE_INSTALL_DATADIR}/sherd COMPONENT server PATTERN package EXCLUDE)
install(DIRECTORY docs examples TYPE DOC COMPONENT server)
install(FILES README.md CHANGELOG.md CONTRIBUTING.md SECURITY.md TYPE DOC COMPONENT server)
install(FILES ${LEVELDB_TREE}/LICENSE DESTINATION ${CMAKE_INSTALL_DATADIR}/sherd/licenses RENAME leveldb.txt COMPONENT server)
install(FILES ${PG_QUERY_TREE}/LICENSE DESTINATION ${CMAKE_INSTALL_DATADIR}/sherd/licenses RENAME libpg_query-upstream.txt COMPONENT server)
install(FILES cmake/pg_query/copyright DESTINATION ${CMAKE_INSTALL_DATADIR}/sherd/licenses RENAME libpg_query.txt COMPONENT server)
install(DIRECTORY ${SHERD_SPATIAL_LIBRARIES} DESTINATION lib/sherd COMPONENT server)
install(DIRECTORY ${SHERD_PROJ_DATA} DESTINATION share/sherd COMPONENT server)
install(FILES cmake/spatial/notice.txt DESTINATION ${CMAKE_INSTALL_DATADIR}/sherd/licenses RENAME spatial.txt COMPONENT server)
install(FILES cmake/spatial/copyright DESTINATION ${CMAKE_INSTALL_DATADIR}/sherd/licenses RENAME geos.txt COMPONENT server)
install(FILES /usr/share/common-licenses/LGPL-2.1 DESTINATION ${CMAKE_INSTALL_DATADIR}/sherd/licenses RENAME LGPL-2.1.txt COMPONENT server)

install(TARGETS sherd COMPONENT client)
install(FILES ${made}/sherd.1 DESTINATION ${CMAKE_INSTALL_MANDIR}/man1 COMPONENT client)

# install_completion(PROGRAM COMPONENT). Debian's zsh searches vendor-completions.
function(install_completion program component)
  install(FILES ${made}/${program}.bash DESTINATION ${CMAKE_INSTALL_DATADIR}/bash-completion/completions RENAME ${program}
    COMPONENT ${component})
  install(FILES ${made}/_${program} DESTINATION ${CMAKE_INSTALL_DATADIR}/zsh/vendor-completions COMPONENT ${component})
endfunction()
install_completion(sherd client)
install_completion(sherdd server)

# sherd.pc finds the prefix from its own place, so that `--prefix` at the installation is right, too.
file(RELATIVE_PATH SHERD_PC_UP ${CMAKE_INSTALL_FULL_LIBDIR}/pkgconfig ${CMAKE_INSTALL_PREFIX})
configure_file(client/sherd.pc.in ${made}/sherd.pc @ONLY)
install(TARGETS sherd_shared LIBRARY COMPONENT library NAMELINK_COMPONENT dev)
install(FILES ${CMAKE_BINARY_DIR}/lib/libsherd.a TYPE LIB COMPONENT dev)
install(FILES client/include/sherd.h TYPE INCLUDE COMPONENT dev)
install(DIRECTORY api/proto/sherd DESTINATION ${CMAKE_INSTALL_DATADIR}/sherd/proto COMPONENT dev)
install(FILES ${made}/sherd.pc DESTINATION ${CMAKE_INSTALL_LIBDIR}/pkgconfig COMPONENT dev)

set(CPACK_GENERATOR DEB)
set(CPACK_PACKAGE_VERSION ${SHERD_PACKAGE_VERSION})
set(CPACK_PACKAGE_CONTACT "The sherd maintainers")
set(CPACK_PACKAGE_DESCRIPTION_SUMMARY "distributed SQL database that speaks PostgreSQL's protocol")
set(CPACK_PACKAGE_DIRECTORY ${CMAKE_BINARY_DIR}/packages)
set(CPACK_STRIP_FILES ON)
set(CPACK_DEB_COMPONENT_INSTALL ON)
set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEBIAN_PACKAGE_SECTION database)
set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS ON)
set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS_PRIVATE_DIRS ${SHERD_SPATIAL_LIBRARIES})
set(CPACK_PROJECT_CONFIG_FILE ${CMAKE_SOURCE_DIR}/cmake/spatial/cpack.cmake)
set(CPACK_DEBIAN_PACKAGE_CONTROL_STRICT_PERMISSION ON)
set(CPACK_DEBIAN_SERVER_PACKAGE_NAME sherd-server)
set(CPACK_DEBIAN_SERVER_DESCRIPTION "The server, sherdd, and its systemd unit.")
set(CPACK_DEBIAN_SERVER_PACKAGE_DEPENDS "passwd, ca-certificates")
set(CPACK_DEBIAN_SERVER_PACKAGE_RECOMMENDS sherd-client)
set(CPACK_DEBIAN_SERVER_PACKAGE_CONTROL_EXTRA ${package}/postinst ${package}/prerm)
set(CPACK_DEBIAN_CLIENT_PACKAGE_NAME sherd-client)
set(CPACK_DEBIAN_CLIENT_DESCRIPTION "The command line: SQL shell and administration.")
set(CPACK_DEBIAN_LIBRARY_PACKAGE_NAME libsherd0)
set(CPACK_DEBIAN_LIBRARY_DESCRIPTION "The shared library of the C SDK.")
set(CPACK_DEBIAN_DEV_PACKAGE_NAME libsherd-dev)
set(CPACK_DEBIAN_DEV_DESCRIPTION "Header, static library and .proto files of the SDK.")
set(CPACK_DEBIAN_DEV_PACKAGE_DEPENDS "libsherd0 (= ${SHERD_PACKAGE_VERSION})")
include(CPack)
