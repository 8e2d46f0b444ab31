/* Embeds data files in a static program. */
#ifndef VXC_STATIC_EMBED_H
#define VXC_STATIC_EMBED_H

/* Defines the arrays NAME and NAME_end, which delimit the bytes of the file at PATH. */
#define VXC_EMBED(name, path)                                                                      \
    __asm__(".pushsection .rodata\n" #name ":\n.incbin \"" path "\"\n" #name                       \
            "_end:\n.popsection\n");                                                               \
    extern const unsigned char name[] __attribute__((visibility("hidden")));                       \
    extern const unsigned char name##_end[] __attribute__((visibility("hidden")))

#endif
