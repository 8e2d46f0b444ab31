/* The functions of OpenSSL, zlib and libdeflate that the node calls. The JDK implements them
 * (libraries.c), and the build provides the libraries' headers as empty files. */
#ifndef VXC_PORTABLE_LIBRARIES_H
#define VXC_PORTABLE_LIBRARIES_H

#include <stddef.h>
#include <stdint.h>

uint32_t libdeflate_crc32(uint32_t crc, const void *bytes, size_t size);

typedef unsigned long uLongf;
enum { Z_OK, Z_DEFAULT_COMPRESSION = -1, Z_DATA_ERROR = -3 };
int compress2(void *out, uLongf *out_size, const void *in, size_t in_size, int level);
int uncompress(void *out, uLongf *out_size, const void *in, size_t in_size);

/* SHA-256 is the only digest. */
typedef struct vxc_portable_digest EVP_MD_CTX;
enum { SHA256_DIGEST_LENGTH = 32 };
#define EVP_sha256()                             NULL
#define EVP_DigestInit_ex(context, type, engine) 1
#define OPENSSL_cleanse                          explicit_bzero
EVP_MD_CTX *EVP_MD_CTX_new(void);
void EVP_MD_CTX_free(EVP_MD_CTX *context);
int EVP_DigestUpdate(EVP_MD_CTX *context, const void *bytes, size_t size);
int EVP_DigestFinal_ex(EVP_MD_CTX *context, uint8_t *out, unsigned *out_size);
int EVP_Digest(const void *bytes, size_t size, uint8_t *out, unsigned *out_size, const void *type,
               const void *engine);
int CRYPTO_memcmp(const void *a, const void *b, size_t size);

/* Only peers need these; see absent.c. */
uint8_t *SHA256(const uint8_t *bytes, size_t size, uint8_t *out);
uint8_t *HMAC(const void *type, const void *key, int key_size, const uint8_t *bytes, size_t size,
              uint8_t *out, unsigned *out_size);

#endif
