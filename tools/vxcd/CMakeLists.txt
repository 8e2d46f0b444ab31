vxc_layer(admin
    SOURCES admin/access.c admin/admin.c admin/connection.c admin/credentials.c admin/eviction_list.c admin/https.c
        admin/listen.c admin/probe_query.c admin/request.c admin/server.c
        admin/web_ui/web_ui.c
    LINK vxc_node PkgConfig::EVENT PkgConfig::JANSSON)
vxc_program(vxcd SOURCES main.c notify.c owner_lock.c reload.c shutdown.c signals.c process_setup.c
    LINK vxc_node vxc_admin)

# The web UI.
vxc_layer(page
    SOURCES admin/web_ui/data.c admin/web_ui/stats.c admin/web_ui/lists.c
        admin/web_ui/poller.c admin/web_ui/query.c admin/web_ui/records.c admin/web_ui/text.c
    LINK vxc_inspect vxc_node PkgConfig::JANSSON)
vxc_layer(page_files SOURCES admin/web_ui/files.c LINK vxc_base)
target_link_libraries(vxc_admin PUBLIC vxc_page vxc_page_files)
# Debian's ccache does not notice that a file named by #embed has changed.
set_property(TARGET vxc_page_files PROPERTY C_COMPILER_LAUNCHER "")
