# zlib is what the checksum is compared with; the product does not link it here.
pkg_check_modules(ZLIB REQUIRED IMPORTED_TARGET zlib)
# Reads what we write as JSON.
pkg_check_modules(JANSSON REQUIRED IMPORTED_TARGET jansson)

vxc_test(base budget LINK vxc_base)
vxc_test(base bytes LINK vxc_base)
vxc_test(base check LINK vxc_base)
vxc_test(base clock LINK vxc_base)
vxc_test(base crc LINK vxc_base PkgConfig::ZLIB)
vxc_test(base duration LINK vxc_base)
vxc_test(base error LINK vxc_base)
vxc_test(base histogram SOAK LINK vxc_base)
vxc_test(base json_string LINK vxc_base PkgConfig::JANSSON)
vxc_test(base log_json SOAK LINK vxc_base PkgConfig::JANSSON)
vxc_test(base logger LINK vxc_base)
vxc_test(base lookup LINK vxc_base)
vxc_test(base memory SOURCES ${FAILING_HEAP} LINK vxc_base)
vxc_test(base say LINK vxc_base)
