# One program per file of base/, named after it.
foreach(subject account arena buf cgroup config cpu_share defect disk_budget disk_judge encryption failpoint fiber ldb_patch log loop loops name_lookup sim stack status store store_files store_hot store_range store_sizes store_walk tcp version)
  sherd_test(test_base_${subject} SOURCES ${CMAKE_CURRENT_LIST_DIR}/test_${subject}.c LINK sherd::base)
endforeach()

# The documented samples are read from the source tree.
get_filename_component(source_dir ${CMAKE_CURRENT_LIST_DIR}/../../.. ABSOLUTE)
foreach(subject config log)
  target_compile_definitions(test_base_${subject} PRIVATE SOURCE_DIR="${source_dir}")
endforeach()
target_include_directories(test_base_store_walk PRIVATE ${source_dir}/base)
target_include_directories(test_base_ldb_patch PRIVATE ${source_dir}/base)
target_include_directories(test_base_store_sizes PRIVATE ${source_dir}/base)
target_link_options(test_base_store_sizes PRIVATE -Wl,--wrap=fdatasync)
target_link_options(test_base_loop PRIVATE -Wl,--wrap=clock_gettime)
target_link_options(test_base_config PRIVATE -Wl,--wrap=cores_loops_each)
target_include_directories(test_base_disk_judge PRIVATE ${source_dir}/base)
target_include_directories(test_base_encryption PRIVATE ${source_dir}/base)
target_link_options(test_base_encryption PRIVATE -Wl,--wrap=fdatasync,--wrap=rename,--wrap=unlink)
