"""source_server.py DIRECTORY: serves source archives on loopback, and prints its port.

It answers /PATH from DIRECTORY/PATH. It also acts as a proxy that never forwards: it answers a URL from
DIRECTORY/HOST/PATH, over TLS with DIRECTORY/tls.pem. If the file DIRECTORY/password exists, the proxy requires the
USER:PASSWORD in it. If PATH.redirect exists, it contains the URL to which PATH redirects.
"""
import base64
import os
import ssl
import sys
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path


class Handler(SimpleHTTPRequestHandler):
    tunnel_host = ""

    def respond(self, status, *header):
        self.send_response(status)
        self.send_header(*header)
        self.send_header("Content-Length", "0")
        self.end_headers()

    def is_authenticated(self):
        password = Path("password")
        if not password.exists() or self.headers["Proxy-Authorization"] == (
                "Basic " + base64.b64encode(password.read_bytes().strip()).decode()):
            return True
        self.respond(407, "Proxy-Authenticate", 'Basic realm="test"')
        return False

    def do_CONNECT(self):
        if not self.is_authenticated():
            return
        self.send_response(200)
        self.end_headers()
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain("tls.pem")
        self.tunnel_host = "/" + self.path.split(":")[0]
        self.request = context.wrap_socket(self.request, server_side=True)
        self.setup()
        self.handle_one_request()

    def do_GET(self):
        if self.path.startswith("http:") and not self.is_authenticated():
            return
        self.path = self.tunnel_host + self.path.removeprefix("http:/")
        redirect = Path(self.translate_path(self.path) + ".redirect")
        if redirect.exists():
            self.respond(302, "Location", redirect.read_text().strip())
        else:
            super().do_GET()


if __name__ == "__main__":
    os.chdir(sys.argv[1])
    server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
    print(server.server_port, flush=True)
    server.serve_forever()
