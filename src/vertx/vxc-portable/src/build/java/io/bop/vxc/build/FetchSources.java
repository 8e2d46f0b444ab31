package io.bop.vxc.build;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Downloads and unpacks the third-party sources during the Maven build, which must work without CMake. The origins and
 * their order are those of tools/packaging/dependency.cmake.
 */
public final class FetchSources {
    /** A download that receives nothing for this many milliseconds has failed. */
    private static final int STALL_MS = 60_000;
    /** Ends a redirect loop. The listed origins redirect once or twice. */
    private static final int REDIRECTS_MAX = 10;
    private static final Pattern APT_MIRROR = Pattern.compile("(?m)^[^#\\n]*?(https?://\\S+/debian)/?(\\s|$)");

    private final Path root;
    private final boolean offline;
    private final ProxySetting mavenProxy; // null: none

    private FetchSources(Path root, boolean offline, ProxySetting mavenProxy) {
        this.root = root;
        this.offline = offline;
        this.mavenProxy = mavenProxy;
    }

    /** pom.xml lists the arguments. A setting that is absent arrives as null. */
    public static void main(String[] args) throws IOException {
        // By default, the JDK does not send a proxy's password for an https URL.
        System.getProperties().putIfAbsent("jdk.http.auth.tunneling.disabledSchemes", "");
        Path root = Path.of(args[0]).normalize();
        ProxySetting proxy = args[4] == null ? null
                : new ProxySetting(args[3], args[4], args[5].replace("port=", ""), args[6], args[7], args[8]);
        FetchSources fetcher = new FetchSources(root, args[2].equals("offline=true"), proxy);
        for (Source source : Source.read(root.resolve("tools/packaging/sources.txt"))) {
            for (Map.Entry<String, byte[]> file : fetcher.obtain(source).entrySet()) {
                Path path = Path.of(args[1], source.id, file.getKey());
                Files.createDirectories(path.getParent());
                Files.write(path, file.getValue());
            }
        }
    }

    /** Returns the files of the first origin that has the right ones, and keeps its archive in build/downloads. */
    private Map<String, byte[]> obtain(Source source) throws IOException {
        Path archive = root.resolve("build/downloads").resolve(Path.of(source.debianPath).getFileName());
        String variable = "VXC_" + source.id + "_SOURCE";
        String chosen = System.getenv().getOrDefault(variable, "");
        StringBuilder failures = new StringBuilder();
        if (Files.exists(archive) && (chosen.isEmpty() || chosen.contains("://"))) {
            try {
                return source.verifiedFiles(archive);
            } catch (IOException e) {
                failures.append("  " + archive + ": " + e.getMessage() + "\n");
            }
        }
        Files.createDirectories(archive.getParent());
        Path partial = archive.resolveSibling(UUID.randomUUID() + ".partial");
        for (String origin : chosen.isEmpty() ? origins(source) : List.of(chosen)) {
            System.out.println(source.title + ": trying " + withoutPassword(origin));
            try {
                try (InputStream in = open(origin)) {
                    Files.copy(in, partial);
                }
                Map<String, byte[]> files = source.verifiedFiles(partial);
                Files.move(partial, archive, StandardCopyOption.ATOMIC_MOVE);
                return files;
            } catch (IOException | IllegalArgumentException e) {
                String problem = withoutPassword(e.getClass() == IOException.class ? e.getMessage() : e.toString());
                System.out.println(source.title + ": " + problem);
                failures.append("  " + withoutPassword(origin) + ": " + problem + "\n");
            } finally {
                Files.deleteIfExists(partial);
            }
        }
        IOException failure = new IOException("Cannot obtain the source of " + source.title + ".\n" + failures
                + "Set " + variable + " to the URL or a copy of\n  " + source.urls.get(0)
                + "\nFor proxies and offline builds, see docs/operators/build.md.");
        failure.setStackTrace(new StackTraceElement[0]); // Maven would print it
        throw failure;
    }

    private static List<String> origins(Source source) throws IOException {
        String mirror = System.getenv().getOrDefault("VXC_DEBIAN_MIRROR", "");
        for (String name : List.of("sources.list.d/debian.sources", "sources.list")) {
            Path file = Path.of("/etc/apt", name);
            if (mirror.isEmpty() && Files.isReadable(file)) {
                Matcher line = APT_MIRROR.matcher(Files.readString(file, ISO_8859_1));
                mirror = line.find() ? line.group(1) : "";
            }
        }
        List<String> origins = new ArrayList<>(source.urls);
        if (!mirror.isEmpty()) {
            origins.add(0, mirror + "/pool/main/" + source.debianPath);
        }
        return origins;
    }

    private InputStream open(String origin) throws IOException {
        if (!origin.contains("://")) {
            return new FileInputStream(root.resolve(origin).toFile());
        }
        URI uri = URI.create(origin.replace(" ", "%20"));
        if (offline && !origin.startsWith("file:")) {
            throw new IOException("Maven is in offline mode");
        }
        return origin.startsWith("http") ? download(uri) : uri.toURL().openStream();
    }

    /** Follows redirects itself, because the JDK's stop at a change of scheme and keep the first proxy. */
    private InputStream download(URI first) throws IOException {
        URI uri = first;
        for (int redirects = 0; redirects <= REDIRECTS_MAX; redirects++) {
            HttpURLConnection connection = connect(uri);
            int status = connection.getResponseCode();
            if (status == HttpURLConnection.HTTP_OK) {
                return connection.getInputStream();
            }
            String location = connection.getHeaderField("Location");
            connection.disconnect();
            if (location == null || !uri.resolve(location).getScheme().startsWith("http")) {
                throw new IOException("HTTP status " + status);
            }
            uri = uri.resolve(location);
        }
        throw new IOException("more than " + REDIRECTS_MAX + " redirects");
    }

    private HttpURLConnection connect(URI uri) throws IOException {
        ProxySetting proxy = mavenProxy;
        if (proxy == null && System.getProperty(uri.getScheme() + ".proxyHost") == null) {
            proxy = ProxySetting.fromEnvironment(uri.getScheme());
        }
        HttpURLConnection connection =
                proxy != null ? proxy.open(uri) : (HttpURLConnection) uri.toURL().openConnection();
        connection.setInstanceFollowRedirects(false);
        connection.setConnectTimeout(STALL_MS);
        connection.setReadTimeout(STALL_MS);
        connection.setRequestProperty("Accept", "*/*");
        if (uri.getUserInfo() != null) {
            connection.setRequestProperty("Authorization",
                    "Basic " + Base64.getEncoder().encodeToString(uri.getUserInfo().getBytes(UTF_8)));
        }
        try {
            connection.connect();
        } catch (IOException e) {
            throw proxy == null ? e : new IOException(e + " (the settings name the proxy " + proxy + ")", e);
        }
        return connection;
    }

    private static String withoutPassword(String text) {
        return String.valueOf(text).replaceAll("//[^/]*@", "//");
    }
}
