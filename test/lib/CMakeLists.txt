# The simulated loop and the in-memory store. They implement interfaces that are private to base/.
file(GLOB sources CONFIGURE_DEPENDS simulated/*.c)
sherd_library(simulated SOURCES ${sources} LINK sherd::base)
target_include_directories(sherd_simulated PRIVATE ${CMAKE_SOURCE_DIR}/base)
