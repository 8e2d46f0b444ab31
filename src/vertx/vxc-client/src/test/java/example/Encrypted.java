package example;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bop.vxc.VxcClient;
import io.bop.vxc.VxcOptions;

/** Connects over TLS and authenticates with a token. */
public final class Encrypted {
    private Encrypted() {
    }

    /** @param arguments endpoints, the directory with ca.crt, the token file */
    public static void main(String[] arguments) {
        VxcOptions options = new VxcOptions(arguments[0])
                .tls(arguments[1]) // certs/trust
                .tokenFile(arguments[2]); // shop.token
        try (VxcClient client = VxcClient.create(options)) {
            client.map("m").put("k".getBytes(UTF_8), "v".getBytes(UTF_8)).toCompletableFuture().join();
            System.out.println("put over TLS");
        }
    }
}
