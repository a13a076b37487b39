# Embeds the console's files. Writes console_assets.c, which defines console_assets (assets.h).
find_file(CHART_JS chart.min.js PATHS /usr/share/javascript/chart.js DOC "Chart.js 3, from the package libjs-chart.js")
if(NOT CHART_JS)
  message(FATAL_ERROR "Chart.js is missing: run scripts/install-packages.sh, or name chart.min.js in -DCHART_JS")
endif()
file(GLOB web CONFIGURE_DEPENDS ${CMAKE_CURRENT_LIST_DIR}/web/*.js ${CMAKE_CURRENT_LIST_DIR}/web/*.css
  ${CMAKE_CURRENT_LIST_DIR}/web/*.html ${CMAKE_CURRENT_LIST_DIR}/web/*.svg)
# The guides, and the reference pages that findings and hints name. test_console.py checks that none is missing.
set(pages operating/*.md using/*.md reference/limits.md reference/monitoring.md reference/sql/README.md reference/sql/spatial.md)
list(TRANSFORM pages PREPEND ${CMAKE_SOURCE_DIR}/docs/)
file(GLOB pages CONFIGURE_DEPENDS ${pages})

set(arrays "")
set(rows "")
foreach(path IN LISTS web pages CHART_JS)
  get_filename_component(name ${path} NAME)
  if(path IN_LIST pages)
    file(RELATIVE_PATH name ${CMAKE_SOURCE_DIR} ${path})
  endif()
  string(MAKE_C_IDENTIFIER asset_${name} array)
  string(APPEND arrays "static const unsigned char ${array}[] = {\n#embed \"${path}\"\n};\n")
  string(APPEND rows "    {\"${name}\", ${array}, sizeof(${array})},\n")
endforeach()
file(CONFIGURE OUTPUT console_assets.c CONTENT
  "#include \"console/assets.h\"\n${arrays}const struct console_asset console_assets[] = {\n${rows}    {}};\n")
