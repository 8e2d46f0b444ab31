package io.bop.vxc.tls;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bop.vxc.ClientListener;
import io.bop.vxc.VxcClient;
import io.bop.vxc.VxcException;
import io.bop.vxc.VxcOptions;
import io.bop.vxc.testing.Project;
import io.bop.vxc.testing.Vxcd;
import io.bop.vxc.testing.Wait;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The certificates of tests/lib/certificate_cases.py get the same verdicts as from the C client. */
class CertificateCasesIT {
    @TempDir
    static Path directory;

    @BeforeAll
    static void generate() throws IOException, InterruptedException {
        assertEquals(0, new ProcessBuilder("python3", Project.file("tests/lib/certificate_cases.py").toString(),
                directory.toString()).inheritIO().start().waitFor());
    }

    /** Rows of case, name, verdict, and what an error must mention. */
    private static Stream<Object[]> cases(String kind) throws IOException {
        return Files.readAllLines(directory.resolve("cases.tsv"), UTF_8).stream().map(line -> line.split("\t"))
                .filter(row -> row[0].equals(kind)).map(row -> Arrays.copyOfRange(row, 1, 5, Object[].class));
    }

    static Stream<Object[]> servers() throws IOException {
        return cases("server");
    }

    static Stream<Object[]> clients() throws IOException {
        return cases("client");
    }

    static Stream<Object[]> reloads() throws IOException {
        return cases("reload-client");
    }

    private static void assertVerdict(String verdict, String mention, String problem) {
        assertEquals(verdict.equals("accept"), problem.isEmpty(), problem);
        assertTrue(mention.equals("-") || problem.contains(mention), problem);
    }

    private static List<X509Certificate> certificates(Path file) throws IOException {
        return new Pem(file, Files.readAllBytes(file)).certificates();
    }

    /** Connects to a real node. Returns why the client was denied, or "". */
    private static String connect(Path files, String name) {
        CompletableFuture<String> outcome = new CompletableFuture<>();
        ClientListener listener = new ClientListener() {
            @Override
            public void connected(long session) {
                outcome.complete("");
            }

            @Override
            public void denied(VxcException reason) {
                outcome.complete(reason.getMessage());
            }
        };
        try (Vxcd node = Vxcd.alone(files.resolve("data"), "--require-auth", "--tls", files.resolve("node").toString());
                VxcClient client = VxcClient.create(new VxcOptions(node.endpoint())
                        .tls(files.resolve("client").toString()).tlsName(name).listener(listener))) {
            client.connect();
            return Wait.of(outcome);
        }
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("servers")
    void nodeCertificate(String id, String name, String verdict, String mention) throws IOException {
        Path files = directory.resolve(id);
        Path authorities = files.resolve("client/ca.crt");
        String wanted = Tls.ofDirectory(files.resolve("client"), name).serverName("127.0.0.1");
        String problem = "";
        try {
            new ServerTrust(certificates(authorities), authorities, wanted).checkServerTrusted(
                    certificates(files.resolve("node/tls.crt")).toArray(new X509Certificate[0]), "UNKNOWN");
        } catch (CertificateException e) {
            problem = e.getMessage();
        }
        assertVerdict(verdict, mention, problem);
        if (problem.isEmpty()) {
            assertEquals("", connect(files, name));
        }
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("clients")
    void clientCertificate(String id, String name, String verdict, String mention) {
        assertVerdict(verdict, mention, connect(directory.resolve(id), Tls.NODE_NAME));
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("reloads")
    void reload(String id, String name, String verdict, String mention) throws IOException {
        Path files = directory.resolve(id).resolve("client");
        Latest<TlsFiles> latest = new Latest<>(new PemDirectory(files));
        Files.move(files, files.resolveSibling("previous"));
        Files.move(files.resolveSibling("next"), files);
        assertEquals(verdict.equals("accept") ? 1 : 0, latest.revision(), latest::problem);
        assertVerdict(verdict, mention, latest.problem());
    }
}
