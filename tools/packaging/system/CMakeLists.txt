# Installs everything except the libraries: programs, manual pages, completion and the service.
include(GNUInstallDirs)

install(TARGETS vxcd vxc)

# ---- manual pages, from the tables of commands and options ----

set(manual ${PROJECT_SOURCE_DIR}/tools/packaging/manual)
add_executable(vxc-pages ${manual}/vxc_pages.c ${manual}/roff.c)
target_link_libraries(vxc-pages PRIVATE vxc_cli)
add_executable(vxcd-pages ${manual}/vxcd_pages.c ${manual}/roff.c)
target_link_libraries(vxcd-pages PRIVATE vxc_node)

string(TIMESTAMP date "%Y-%m-%d" UTC) # honours SOURCE_DATE_EPOCH
set(pages ${CMAKE_CURRENT_BINARY_DIR}/man)
add_custom_command(OUTPUT ${pages}/written
    COMMAND ${CMAKE_COMMAND} -E rm -rf ${pages}
    COMMAND ${CMAKE_COMMAND} -E make_directory ${pages}
    COMMAND vxc-pages ${pages} ${VXC_BUILD_VERSION} ${date}
    COMMAND vxcd-pages ${pages} ${VXC_BUILD_VERSION} ${date}
    COMMAND ${CMAKE_COMMAND} -E touch ${pages}/written
    DEPENDS vxc-pages vxcd-pages COMMENT "Writing the manual pages" VERBATIM)
foreach(section 1 5 8)
    install(DIRECTORY ${pages}/ DESTINATION ${CMAKE_INSTALL_MANDIR}/man${section}
        FILES_MATCHING PATTERN "*.${section}")
endforeach()

# ---- completion, which vxc prints ----

set(completions "")
function(vxc_completion SHELL NAME FOLDER)
    set(file ${CMAKE_CURRENT_BINARY_DIR}/completion/${SHELL}/${NAME})
    file(MAKE_DIRECTORY ${CMAKE_CURRENT_BINARY_DIR}/completion/${SHELL})
    add_custom_command(OUTPUT ${file} COMMAND vxc completion ${SHELL} > ${file} DEPENDS vxc
        COMMENT "Writing the completion for ${SHELL}" VERBATIM)
    install(FILES ${file} DESTINATION ${CMAKE_INSTALL_DATADIR}/${FOLDER})
    set(completions ${completions} ${file} PARENT_SCOPE)
endfunction()
vxc_completion(bash vxc bash-completion/completions)
vxc_completion(zsh _vxc zsh/site-functions)
vxc_completion(fish vxc.fish fish/vendor_completions.d)

add_custom_target(vxc_pages ALL DEPENDS ${pages}/written ${completions})

# All that an installation needs, and no tests.
add_custom_target(installable)
add_dependencies(installable vxcd vxc vxc_pages libvxc_shared libvxc_static libvxc_client_shared
    libvxc_client_static)

# ---- the service ----

install(FILES vxcd.conf DESTINATION ${CMAKE_INSTALL_DATADIR}/vertx-cluster RENAME vxcd.conf.example)

# The prefix is known only at installation time: `cmake --install DIR --prefix /usr`.
configure_file(service.cmake.in service.cmake @ONLY)
install(SCRIPT ${CMAKE_CURRENT_BINARY_DIR}/service.cmake)
