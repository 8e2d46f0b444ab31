package io.bop.vxc.build;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.net.Authenticator;
import java.net.HttpURLConnection;
import java.net.InetSocketAddress;
import java.net.PasswordAuthentication;
import java.net.Proxy;
import java.net.URI;
import java.net.URLDecoder;
import java.util.Locale;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** A proxy from Maven's settings or from the environment, neither of which the JDK reads. */
final class ProxySetting extends Authenticator {
    private static final int DEFAULT_PORT = 1080; // as in curl, which CMake uses
    private static final Pattern VARIABLE = Pattern.compile("(?:(?<scheme>http|socks5h?)://)?"
            + "(?:(?<user>[^:]*):(?<password>.*)@)?(?<host>\\[.*]|[^:/@]+)(?::(?<port>\\d{1,5}))?/?");

    private final Proxy proxy;
    private final String address;
    private final PasswordAuthentication credentials; // null: none
    private final String directHosts;

    /** @param directHosts null, or names with the wildcard "*", separated by "|" or "," */
    ProxySetting(String scheme, String host, String port, String user, String password, String directHosts) {
        proxy = new Proxy(scheme != null && scheme.startsWith("socks") ? Proxy.Type.SOCKS : Proxy.Type.HTTP,
                InetSocketAddress.createUnresolved(host, port == null ? DEFAULT_PORT : Integer.parseInt(port)));
        address = host + (port == null ? "" : ":" + port);
        credentials = user == null ? null
                : new PasswordAuthentication(user, Objects.toString(password, "").toCharArray());
        this.directHosts = Objects.toString(directHosts, "");
    }

    /** Returns null if no variable names a proxy for this scheme. */
    static ProxySetting fromEnvironment(String scheme) throws IOException {
        String name = variable(scheme + "_proxy") != null ? scheme + "_proxy" : "all_proxy";
        if (variable(name) == null) {
            return null;
        }
        Matcher parts = VARIABLE.matcher(variable(name));
        if (!parts.matches()) {
            throw new IOException(name + " must be http://[USER:PASSWORD@]HOST:PORT or socks5://HOST:PORT");
        }
        // In no_proxy, a name includes its subdomains.
        String directHosts = Objects.toString(variable("no_proxy"), "").replaceAll("[.]?([^,\\s]+)", "$1,*.$1");
        return new ProxySetting(parts.group("scheme"), parts.group("host"), parts.group("port"),
                decode(parts.group("user")), decode(parts.group("password")), directHosts);
    }

    HttpURLConnection open(URI uri) throws IOException {
        String host = uri.toURL().getHost();
        boolean direct = Stream.of(directHosts.split("[|,\\s]+"))
                .anyMatch(pattern -> host.matches("(?i)" + Pattern.quote(pattern).replace("*", "\\E.*\\Q")));
        HttpURLConnection connection = (HttpURLConnection) uri.toURL().openConnection(direct ? Proxy.NO_PROXY : proxy);
        connection.setAuthenticator(this);
        return connection;
    }

    @Override
    public String toString() {
        return address;
    }

    @Override
    protected PasswordAuthentication getPasswordAuthentication() {
        return getRequestorType() == RequestorType.PROXY ? credentials : null;
    }

    private static String variable(String name) {
        return Stream.of(name, name.toUpperCase(Locale.ROOT)).map(System::getenv)
                .filter(value -> value != null && !value.isEmpty()).findFirst().orElse(null);
    }

    private static String decode(String text) {
        return text == null ? null : URLDecoder.decode(text.replace("+", "%2B"), UTF_8);
    }
}
