vxc_test(wire frame LINK vxc_wire)
vxc_test(wire message SOAK LINK vxc_wire)
vxc_test(wire operations LINK vxc_wire)

# The golden vectors: what the files say, and that the files are what the code makes.
set(vectors ${PROJECT_SOURCE_DIR}/tests/vectors)
vxc_test(wire vectors SOURCES ${vectors}/text.c LINK vxc_wire)
target_compile_definitions(wire_vectors_test PRIVATE VECTORS_FOLDER="${vectors}")

add_executable(vectors_generate ${vectors}/generate.c ${vectors}/cases.c ${vectors}/tables.c
    ${vectors}/text.c)
target_link_libraries(vectors_generate PRIVATE vxc_wire)
vxc_add_test(wire.vectors_current SINGLE_CASE SANITIZE asan COMMAND <bin>/test-programs/vectors_generate check .)
