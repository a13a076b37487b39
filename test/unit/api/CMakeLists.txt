sherd_test(test_api_pb SOURCES test_pb.c LINK sherd::api)
sherd_test(test_api_clock_log SOURCES test_clock_log.c LINK sherd::api)
sherd_test(test_api_status_pb SOURCES test_status_pb.c LINK sherd::api)
sherd_test(test_api_rpc SOURCES test_rpc.c LINK sherd::api)
sherd_test(test_api_rpc_loops SOURCES test_rpc_loops.c LINK sherd::api)
sherd_test(test_api_rpc_gather SOURCES test_rpc_gather.c LINK sherd::api PRIVATE_INCLUDE ${CMAKE_SOURCE_DIR}/api)
sherd_test(test_api_s3_addresses SOURCES test_s3_addresses.c LINK sherd::archive PRIVATE_INCLUDE ${CMAKE_SOURCE_DIR}/api)
# It listens again on a port that it had: alone, lest another test's connection has taken it.
sherd_test(test_api_grpc ALONE SOURCES test_grpc.c LINK sherd::api)

# The runtime against a stock client in another language, where that is installed.
find_program(SYSTEM_PYTHON3 python3 PATHS /usr/bin NO_DEFAULT_PATH)
if(SYSTEM_PYTHON3)
  execute_process(COMMAND ${SYSTEM_PYTHON3} -c "import grpc, google.protobuf" RESULT_VARIABLE no_grpcio
    OUTPUT_QUIET ERROR_QUIET)
  if(NOT no_grpcio)
    sherd_add_test(test_api_python
      COMMAND ${SYSTEM_PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/../../clients/test_grpc_runtime.py ${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/test_api_grpc
      NEEDS test_api_grpc TIMEOUT 300 LABELS unit)
  endif()
endif()
