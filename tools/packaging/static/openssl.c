/* OpenSSL in a static program: only its built-in default provider. */
#include <openssl/crypto.h>
#include <stddef.h>

/* The host's openssl.cnf is the only way in which our programs would load a provider or an engine,
 * and it is written for the host's version of OpenSSL. */
__attribute__((constructor)) static void skip_host_configuration(void)
{
    /* After a failure, every later call of OpenSSL fails too, and is reported. */
    (void)OPENSSL_init_crypto(OPENSSL_INIT_NO_LOAD_CONFIG, NULL);
}
