/* Implements include/libraries.h and memcmp() with the JDK. */
#include "portable/host.h"

#include <string.h>

/* bytes; below this, calling the host costs more than it saves */
enum { HOST_SIZE_MIN = 64 };

/* The JDK cannot continue from a given CRC, so that case is computed here. */
uint32_t libdeflate_crc32(uint32_t crc, const void *bytes, size_t size)
{
    static uint32_t table[256];

    if (crc == 0 && size >= HOST_SIZE_MIN) {
        return vxc_host_crc32(bytes, size);
    }
    for (uint32_t i = 0; table[255] == 0; i++) {
        table[i] = i;
        for (int bit = 0; bit < 8; bit++) {
            table[i] = (table[i] >> 1) ^ ((table[i] & 1) != 0 ? 0xedb88320 : 0);
        }
    }
    crc = ~crc;
    for (size_t i = 0; i < size; i++) {
        crc = table[(crc ^ ((const uint8_t *)bytes)[i]) & 255] ^ (crc >> 8);
    }
    return ~crc;
}

/* libc compares byte by byte, which is too slow for the zeros of a whole log segment. */
int memcmp(const void *a, const void *b, size_t size)
{
    const uint8_t *left = a;
    const uint8_t *right = b;

    if (size >= HOST_SIZE_MIN) {
        return vxc_host_compare(a, b, size);
    }
    for (size_t i = 0; i < size; i++) {
        if (left[i] != right[i]) {
            return left[i] - right[i];
        }
    }
    return 0;
}

/* ---- zlib ---- */

static int store_size(int size, uLongf *out_size)
{
    *out_size = (uLongf)size;
    return size < 0 ? Z_DATA_ERROR : Z_OK;
}

int compress2(void *out, uLongf *out_size, const void *in, size_t in_size, int level)
{
    return store_size(vxc_host_deflate(in, in_size, out, *out_size, level), out_size);
}

int uncompress(void *out, uLongf *out_size, const void *in, size_t in_size)
{
    return store_size(vxc_host_inflate(in, in_size, out, *out_size), out_size);
}

/* ---- OpenSSL ---- */

EVP_MD_CTX *EVP_MD_CTX_new(void)
{
    return malloc(1);
}

void EVP_MD_CTX_free(EVP_MD_CTX *context)
{
    vxc_host_digest_finish(context, (uint8_t[SHA256_DIGEST_LENGTH]){0});
    free(context);
}

int EVP_DigestUpdate(EVP_MD_CTX *context, const void *bytes, size_t size)
{
    vxc_host_digest_update(context, bytes, size);
    return 1;
}

int EVP_DigestFinal_ex(EVP_MD_CTX *context, uint8_t *out, unsigned *out_size)
{
    vxc_host_digest_finish(context, out);
    if (out_size != NULL) {
        *out_size = SHA256_DIGEST_LENGTH;
    }
    return 1;
}

int EVP_Digest(const void *bytes, size_t size, uint8_t *out, unsigned *out_size, const void *type,
               const void *engine)
{
    vxc_host_digest_update(out, bytes, size);
    return EVP_DigestFinal_ex((EVP_MD_CTX *)out, out, out_size);
}

int CRYPTO_memcmp(const void *a, const void *b, size_t size)
{
    const volatile uint8_t *left = a;
    const volatile uint8_t *right = b;
    int difference = 0;

    for (size_t i = 0; i < size; i++) {
        difference |= left[i] ^ right[i];
    }
    return difference;
}
