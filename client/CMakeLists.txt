# client: libsherd (the SDK) and the sherd command line. Both depend on api and base only.

sherd_library(client
  SOURCES sdk/call.c sdk/cluster.c sdk/connection.c sdk/error.c sdk/pool.c sdk/result.c sdk/session.c sdk/state.c
          sdk/keepalive.c sdk/split.c sdk/sql_stream.c sdk/statement.c sdk/text.c sdk/transaction.c sdk/url.c
  LINK
  PRIVATE_LINK sherd::api sherd::base)

# libsherd.so: everything inside, only sherd.h visible, only the libraries that it really uses needed.
add_library(sherd_shared SHARED $<TARGET_OBJECTS:sherd_client>)
set_target_properties(sherd_shared PROPERTIES OUTPUT_NAME sherd VERSION ${PROJECT_VERSION} SOVERSION 0
  LINKER_LANGUAGE C LINK_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/libsherd.map
  LIBRARY_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/lib)
target_link_libraries(sherd_shared PRIVATE sherd_flags sherd::api sherd::base)
target_link_options(sherd_shared PRIVATE
  -Wl,--as-needed -Wl,--version-script=${CMAKE_CURRENT_SOURCE_DIR}/libsherd.map)
target_include_directories(sherd_shared INTERFACE ${CMAKE_CURRENT_SOURCE_DIR}/include)

# libsherd.a: one object with everything inside, its inner symbols made local. Users link grpc,
# protobuf-c and what else sherd.pc names.
add_custom_command(
  OUTPUT ${CMAKE_BINARY_DIR}/lib/libsherd.a
  COMMAND ${CMAKE_COMMAND} -E make_directory ${CMAKE_BINARY_DIR}/lib
  COMMAND ${CMAKE_LINKER} -r -o ${CMAKE_CURRENT_BINARY_DIR}/sherd_all.o
          --whole-archive $<TARGET_FILE:sherd_client> --no-whole-archive
          --start-group $<TARGET_FILE:sherd_api> $<TARGET_FILE:sherd_api_proto>
          $<TARGET_FILE:sherd_base> --end-group
  COMMAND ${CMAKE_OBJCOPY} --localize-hidden -R .gnu.lto_* -R .gnu.debuglto_* ${CMAKE_CURRENT_BINARY_DIR}/sherd_all.o
  COMMAND ${CMAKE_COMMAND} -E rm -f ${CMAKE_BINARY_DIR}/lib/libsherd.a
  COMMAND ${CMAKE_AR} rcs ${CMAKE_BINARY_DIR}/lib/libsherd.a ${CMAKE_CURRENT_BINARY_DIR}/sherd_all.o
  DEPENDS sherd_client sherd_api sherd_api_proto sherd_base VERBATIM)
add_custom_target(sherd_static ALL DEPENDS ${CMAKE_BINARY_DIR}/lib/libsherd.a)

# The command line.
sherd_executable(sherd
  SOURCES cli/sql_buffer.c cli/sql_complete.c cli/sql_connect.c cli/sql_output.c cli/sql_variables.c
          cli/main.c cli/sql.c cli/sql_commands.c cli/sql_copy.c cli/table.c cli/password.c cli/status.c
          cli/check_replicas.c cli/cert.c cli/check.c cli/audit.c cli/local/local.c cli/login.c
          cli/admin/clock.c cli/admin/node.c cli/admin/shard.c cli/admin/rescue.c cli/backup.c cli/standby.c cli/admin/upgrade.c
          cli/admin/zones.c
  LINK sherd::client sherd::archive sherd::api sherd::base PkgConfig::EDIT)
target_include_directories(sherd PRIVATE ${CMAKE_CURRENT_SOURCE_DIR}/cli)
sherd_link_in(sherd)
target_sources(sherd PRIVATE
  cli/bisect.c cli/branch.c cli/branch_command.c cli/branch_diff.c cli/branch_script.c cli/changes.c cli/debug.c cli/quote.c
  cli/extension/command.c cli/local/damage.c cli/local/files.c cli/recent_statements.c cli/rehearse.c cli/watch.c)
target_sources(sherd PRIVATE
  cli/sql_crosstab.c
  cli/sql_arguments.c cli/sql_conditions.c cli/sql_describe.c cli/sql_encoding.c cli/sql_errors.c cli/sql_format.c
  cli/sql_input.c cli/sql_list.c cli/sql_result.c cli/sql_run.c cli/sql_signals.c cli/sql_terminal.c)
target_link_libraries(sherd PRIVATE PkgConfig::ZLIB)
target_sources(sherd PRIVATE
  cli/migrate/check.c cli/migrate/command.c cli/migrate/dump.c cli/migrate/end.c cli/migrate/fence.c cli/migrate/findings.c
  cli/migrate/output.c cli/migrate/roles.c cli/migrate/schema.c cli/migrate/server.c cli/migrate/start.c cli/migrate/state.c
  cli/migrate/extensions.c cli/migrate/owner.c cli/migrate/stream.c cli/migrate/switch.c cli/migrate/verify.c cli/migrate/not_null.c
  cli/migrate/properties.c cli/migrate/rules.c cli/migrate/sequences.c cli/migrate/spatial.c cli/migrate/trial.c
  cli/migrate/align.c cli/migrate/carry.c cli/migrate/compare.c cli/migrate/identity.c cli/migrate/views.c cli/migrate/way_back.c)
target_link_libraries(sherd PRIVATE PkgConfig::PQ)

# The example program. Its test compiles it as a user would; this target gives the linters its flags.
add_executable(example_transfer EXCLUDE_FROM_ALL ${CMAKE_SOURCE_DIR}/examples/transfer.c)
target_link_libraries(example_transfer PRIVATE sherd_flags sherd_shared)
