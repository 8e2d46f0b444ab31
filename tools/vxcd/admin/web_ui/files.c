/* Embeds the files in page/. The build recompiles this file when one changes. */
#include "files.h"

#define BYTES(file) ".incbin \"" PAGE_FOLDER "/" file "\"\n"
#define PART(name, bytes)                                                                          \
    __asm__(".section .rodata\n"                                                                   \
            ".global page_" #name "_begin\n"                                                       \
            ".global page_" #name "_end\n"                                                         \
            "page_" #name "_begin:\n" bytes "page_" #name "_end:\n"                                \
            ".previous\n")

PART(html, BYTES("index.html"));
PART(css, BYTES("page.css") BYTES("lists.css") BYTES("phone.css"));
PART(js, BYTES("text.js") BYTES("figures.js") BYTES("members.js") BYTES("sites.js")
             BYTES("verdict.js") BYTES("views.js") BYTES("applications.js") BYTES("locks.js")
                 BYTES("clients.js") BYTES("data.js") BYTES("page.js"));
