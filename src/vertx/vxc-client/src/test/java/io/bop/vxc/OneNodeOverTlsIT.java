package io.bop.vxc;

import io.bop.vxc.testing.Vxc;
import io.bop.vxc.testing.Vxcd;
import io.bop.vxc.testing.Wait;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;

/** The same with a node that speaks TLS. */
class OneNodeOverTlsIT extends OneNodeIT {
    private static Path certificates;
    private static Vxcd secure;

    @BeforeAll
    static void startTls() {
        certificates = folder.resolve("certs");
        Vxc.run("-q", "cert", "init", certificates.toString());
        secure = Vxcd.alone(folder.resolve("secure"), "--tls", certificates.resolve("node").toString());
    }

    @AfterAll
    static void stopTls() {
        secure.close();
    }

    @Override
    VxcOptions options() {
        return new VxcOptions(secure.endpoint()).onlyGivenEndpoints().timeoutMs(Wait.HANG_MS)
                .tls(certificates.resolve("admin").toString());
    }
}
