# The programs, which are placed at the top of the build directory.
# libevent_openssl.pc requires "libevent", which is a second copy of the other two.
list(FILTER EVENT_LINK_LIBRARIES EXCLUDE REGEX "/libevent\\.[^/]*$")
set_property(TARGET PkgConfig::EVENT PROPERTY INTERFACE_LINK_LIBRARIES ${EVENT_LINK_LIBRARIES})
add_subdirectory(inspect)
add_subdirectory(vxcd)
add_subdirectory(vxc)
if(optimize_by_use)
    include(optimization.cmake)
endif()
