vxc_layer(admin
    SOURCES admin/access.c admin/admin.c admin/connection.c admin/credentials.c admin/https.c
        admin/listen.c admin/page.c admin/request.c admin/server.c admin/visitors.c
    LINK vxc_node PkgConfig::EVENT PkgConfig::JANSSON)
vxc_program(vxcd SOURCES main.c notify.c owner.c reload.c signals.c process_setup.c
    LINK vxc_node vxc_admin)

# What the page shows, and its files, which become part of the program by the assembler: it knows nothing of -flto.
vxc_layer(page
    SOURCES admin/page_data.c admin/page_stats.c admin/page_files.c admin/page_lists.c
        admin/page_poller.c admin/page_query.c admin/page_records.c admin/page_text.c
    LINK vxc_inspect vxc_node PkgConfig::JANSSON)
target_link_libraries(vxc_admin PUBLIC vxc_page)
file(GLOB page_files CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/admin/page/*)
set_source_files_properties(admin/page_files.c PROPERTIES COMPILE_OPTIONS -fno-lto
    COMPILE_DEFINITIONS PAGE_FOLDER="${CMAKE_CURRENT_SOURCE_DIR}/admin/page"
    OBJECT_DEPENDS "${page_files}")
