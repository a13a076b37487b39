sherd_test(test_api_pb SOURCES test_pb.c LINK sherd::api)
sherd_test(test_api_status_pb SOURCES test_status_pb.c LINK sherd::api)
sherd_test(test_api_rpc SOURCES test_rpc.c LINK sherd::api)
sherd_test(test_api_rpc_loops SOURCES test_rpc_loops.c LINK sherd::api)
sherd_test(test_api_rpc_gather SOURCES test_rpc_gather.c LINK sherd::api PRIVATE_INCLUDE ${CMAKE_SOURCE_DIR}/api)
sherd_test(test_api_s3_addresses SOURCES test_s3_addresses.c LINK sherd::archive PRIVATE_INCLUDE ${CMAKE_SOURCE_DIR}/api)
sherd_test(test_api_grpc SOURCES test_grpc.c LINK sherd::api)

# The runtime against a stock client in another language, where that is installed.
find_program(SYSTEM_PYTHON3 python3 PATHS /usr/bin NO_DEFAULT_PATH)
if(SYSTEM_PYTHON3)
  execute_process(COMMAND ${SYSTEM_PYTHON3} -c "import grpc, google.protobuf" RESULT_VARIABLE no_grpcio
    OUTPUT_QUIET ERROR_QUIET)
  if(NOT no_grpcio)
    sherd_add_test(test_api_python
      COMMAND ${SYSTEM_PYTHON3} ${CMAKE_CURRENT_SOURCE_DIR}/../../clients/test_grpc_runtime.py $<TARGET_FILE:test_api_grpc>
      NEEDS test_api_grpc TIMEOUT 300 LABELS unit ENVIRONMENT PYTHONDONTWRITEBYTECODE=1)
  endif()
endif()
# It listens again on a port that it had: alone, lest another test's connection has taken it.
set_tests_properties(test_api_grpc PROPERTIES RUN_SERIAL TRUE)
