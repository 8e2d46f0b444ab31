"""Certificates that do not do, and who hears what of it; run by certificates.sh."""
import json
import os
import shutil
import signal
import ssl
import subprocess
import sys
import time
import urllib.error
import urllib.request

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "..", "lib"))
from certificate_cases import ADMIN, DAY_S, EXPIRED, NODE, Issuer, files, install, read  # noqa: E402
from daemon import HANG_SECONDS, WORK, Node, NotStarted, check, finish, start_cluster, until  # noqa: E402
from measure import measure  # noqa: E402
from ports import free_ports  # noqa: E402
from secure import Secure, careless  # noqa: E402

DENIED = -34
CERTS = os.path.join(WORK, "certs")
VXC = os.path.join(os.path.dirname(sys.argv[1]), "vxc")
AUTHORITY = """[ca]
default_ca = here
[here]
database = index.txt
new_certs_dir = .
serial = serial
default_md = sha256
policy = any
unique_subject = no
[any]
commonName = optional
"""


def vxc(*words, status=0):
    """Runs vxc; gives what it printed and said."""
    done = subprocess.run([VXC, "--timeout", "%ds" % HANG_SECONDS, *words], stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, text=True, check=False)
    assert done.returncode == status, (words, done.returncode, done.stdout)
    return done.stdout


def cannot_connect(reason, *words):
    """vxc retries until its timeout, and knows the reason only if a handshake got far enough by then."""
    timeout_ms = 300
    while reason not in (said := vxc("--timeout", "%dms" % timeout_ms, *words, status=3)):
        timeout_ms *= 2
        assert timeout_ms < HANG_SECONDS * 1000, said


def copy(folder, name):
    """A folder beside the others, to be changed."""
    to = os.path.join(WORK, name)
    shutil.copytree(os.path.join(CERTS, folder), to)
    return to


def redate(folder, begin, end):
    """Gives the folder's certificate other dates: OpenSSL as the company's own authority."""
    place = os.path.join(WORK, "authority")
    os.makedirs(place, exist_ok=True)
    names = subprocess.run(["openssl", "x509", "-in", os.path.join(folder, "tls.crt"), "-noout", "-ext",
                            "subjectAltName"], stdout=subprocess.PIPE, text=True, check=True).stdout.split()[-1]
    for name, text in (("index.txt", ""), ("serial", "1000\n"), ("ca.cnf", AUTHORITY),
                       ("names", "subjectAltName=%s\n" % names)):
        with open(os.path.join(place, name), "w", encoding="ascii") as file:
            file.write(text)
    for words in (["req", "-new", "-key", os.path.join(folder, "tls.key"), "-subj", "/CN=x", "-out", "asked"],
                  ["ca", "-batch", "-notext", "-config", "ca.cnf", "-cert", os.path.join(CERTS, "ca", "ca.crt"),
                   "-keyfile", os.path.join(CERTS, "ca", "ca.key"), "-in", "asked", "-out",
                   os.path.join(folder, "tls.crt"), "-startdate", begin, "-enddate", end, "-extfile", "names"]):
        done = subprocess.run(["openssl", *words], cwd=place, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                              text=True, check=False)
        assert done.returncode == 0, done.stdout


node = Node("node", "--tls", os.path.join(CERTS, "node"))


@check
def who_comes_too_late_or_too_early_hears_the_dates():
    for name, begin, end, why in (
            ("late", "20200101000000Z", "20200201123000Z", "expired on 2020-02-01 12:30 UTC"),
            ("early", "20490101000000Z", "20490201000000Z", "is not valid before 2049-01-01 00:00 UTC")):
        folder = copy("admin", name)
        redate(folder, begin, end)
        before = time.gmtime()
        connection = Secure(node, folder)
        reply = connection.ask("map_put", map="m", key="k", value="v")
        text = reply.get("message", b"").decode()
        assert reply.get("code") == DENIED and "admin.vxc.internal" in text and why in text, reply
        assert any(time.strftime("the local time is %Y-%m-%d", day) in text for day in (before, time.gmtime())), text
        connection.close()
        said = vxc("-e", node.endpoint, "--tls", folder, "map", "put", "m", "k", "v", status=5)
        assert why in said, said
    assert Secure(node, os.path.join(CERTS, "admin")).ask("map_get", map="m", key="k").value is None


@check
def an_old_certificate_of_the_nodes_costs_no_quorum():
    folder = copy("node", "old")
    redate(folder, "20200101000000Z", "20200201000000Z")
    nodes, endpoints = start_cluster("--tls", folder)

    def primary():
        for one in nodes:
            if "role=primary" in one.log_text().rsplit(" info role ", 1)[-1]:
                return one
        return None
    first = until(primary, what="nobody is the primary")
    cannot_connect("the certificate node.vxc.internal expired on 2020-02-01 00:00 UTC",
                   "-e", endpoints, "--tls", os.path.join(CERTS, "client"), "ping")
    first.kill()
    nodes.remove(first)
    until(primary, what="nobody takes over")
    client = careless(os.path.join(CERTS, "client"))
    until(lambda: any(Secure(one, client).ask("map_put", map="m", key="k", value="v").kind_name == "value_reply"
                      for one in nodes), what="no write")
    assert [one.stop() for one in nodes] == [0, 0]


@check
def a_refused_certificate_ends_everywhere_and_another_key_goes_on():
    nodes, endpoints = start_cluster("--tls", os.path.join(CERTS, "node"), "--election-timeout", "4000")
    admin = ["-e", endpoints, "--tls", os.path.join(CERTS, "admin")]
    vxc("cert", "issue", CERTS, "shop")
    stolen = copy("shop", "stolen")
    vxc("cert", "issue", CERTS, "shop", "--new-key")  # another one for the same user
    until(lambda: subprocess.run([VXC, *admin, "user", "add", "shop", "--grant", "write:*"], check=False,
                                 stderr=subprocess.DEVNULL).returncode in (0, 4), what="no user is taken")
    until(lambda: all(Secure(one, stolen).ask("map_get", stale=True, map="m", key="k").get("code", 0) == 0
                      for one in nodes), what="a node does not know the user")
    taken = [Secure(one, stolen) for one in nodes]
    others = [Secure(one, os.path.join(CERTS, "shop")) for one in nodes]
    for one in taken + others:
        assert one.ask("ping").kind_name == "pong"
    began = time.monotonic()
    said = vxc(*admin, "cert", "refuse", os.path.join(stolen, "tls.crt"))
    for one in taken:
        assert one.receive() is None
    took = time.monotonic() - began
    measure("certificates.refusal_s", took)
    assert all(one.ask("ping").kind_name == "pong" for one in others)
    assert "has been revoked" in vxc("-e", endpoints, "--tls", stolen, "map", "get", "m", "k", status=5)
    again = said.split("to undo this, run: vxc ")[1].split()
    vxc(*admin, *again, "--yes")
    until(lambda: Secure(nodes[0], stolen).ask("map_get", stale=True, map="m", key="k").get("code", 0) == 0,
          what="it is still refused")
    assert [one.stop() for one in nodes] == [0, 0, 0]
    return "after %.2f s" % took


@check
def a_lost_authority_is_replaced_without_a_restart():
    own = copy("node", "own")
    lonely = Node("lonely", "--tls", own)
    new = os.path.join(WORK, "new")
    vxc("-q", "cert", "init", new)
    with open(os.path.join(own, "ca.crt"), "a", encoding="ascii") as both, \
            open(os.path.join(new, "ca", "ca.crt"), encoding="ascii") as added:
        both.write(added.read())
    with open(os.path.join(new, "admin", "ca.crt"), "a", encoding="ascii") as trusted:
        trusted.write(read(os.path.join(own, "ca.crt")))
    assert "lacks operator permission" in vxc("-e", lonely.endpoint, "--tls", os.path.join(CERTS, "client"),
                                              "user", "list", status=5)
    lonely.signal(signal.SIGHUP)
    until(lambda: subprocess.run([VXC, "-e", lonely.endpoint, "--tls", os.path.join(new, "admin"), "user", "list"],
                                 stderr=subprocess.DEVNULL, stdout=subprocess.DEVNULL, check=False).returncode == 0,
          what="the new administrator is none")
    assert lonely.stop() == 0


@check
def a_company_names_its_own_administrator_and_nodes():
    for name in ("ops.example.com", "vxc.example.com"):
        vxc("cert", "issue", CERTS, name)
    theirs = Node("theirs", "--tls", os.path.join(CERTS, "vxc.example.com"), "--admin-name", "ops.example.com")
    ops = ["-e", theirs.endpoint, "--tls", os.path.join(CERTS, "ops.example.com")]
    vxc(*ops, "--tls-name", "vxc.example.com", "user", "list")
    cannot_connect("is not valid for node.vxc.internal", *ops, "user", "list")
    said = vxc("-e", theirs.endpoint, "--tls", os.path.join(CERTS, "admin"), "--tls-name", "vxc.example.com", "map",
               "get", "m", "k", status=5)
    assert "no name in the certificate belongs to a user" in said, said
    assert theirs.stop() == 0


issuer = Issuer(os.path.join(WORK, "issuer"))
root = issuer.authority("root", dates=(-DAY_S, 3650 * DAY_S))


def directory(name, contents):
    install(os.path.join(WORK, name), contents)
    return os.path.join(WORK, name)


operator = directory("operator", files([root], issuer.leaf(root, "DNS:" + ADMIN)))


def presents(server, certificate):
    connection = Secure(server, careless(operator))
    try:
        return connection.socket.getpeercert(True) == ssl.PEM_cert_to_DER_cert(read(certificate.path))
    finally:
        connection.close()


@check
def a_reload_keeps_the_valid_certificate_until_the_next_one_is_valid():
    good = issuer.leaf(root, "DNS:" + NODE)
    own = directory("reloading", files([root], good))
    server = Node("reloader", "--tls", own)
    install(own, files([root], issuer.leaf(root, "DNS:" + NODE, dates=EXPIRED)))
    server.signal(signal.SIGHUP)
    until(lambda: "tls.crt: the certificate node.vxc.internal expired on" in server.log_text(),
          what="the expired certificate is not reported")
    assert presents(server, good)
    begin_s = int(time.time()) + 2
    early = issuer.leaf(root, "DNS:" + NODE, dates=(2, DAY_S))
    install(own, files([root], early))
    server.signal(signal.SIGHUP)
    until(lambda: presents(server, early), what="the certificate is not loaded when it becomes valid")
    assert time.time() >= begin_s
    log = server.log_text()
    assert "certificate_invalid" not in log and log.rindex("certificate_ends") > log.rindex("tls_files_read"), log
    assert server.stop() == 0


@check
def the_authority_that_expires_first_is_named_everywhere():
    short = (-DAY_S, 5 * DAY_S + 3600)
    middle, old_root = issuer.authority("short-middle", root, short), issuer.authority("short-root", dates=short)
    for name, file, contents in (
            ("short-middle", "tls.crt", files([root], issuer.leaf(middle, "DNS:" + NODE), middle)),
            ("short-root", "ca.crt", files([root, old_root], issuer.leaf(old_root, "DNS:" + NODE)))):
        own = directory(name + ".tls", contents)
        server = Node(name, "--tls", own)
        ask = ["-e", server.endpoint, "--tls",
               directory(name + ".admin", files([root, old_root], issuer.leaf(root, "DNS:" + ADMIN)))]
        status = json.loads(vxc(*ask, "-o", "json", "status"))
        assert status["certificate_name"] == name and status["certificate_is_authority"], status
        assert status["certificate_until"] < time.strftime("%Y-%m-%d", time.gmtime(time.time() + 7 * DAY_S)), status
        assert '/%s certificate="%s"' % (file, name) in server.log_text(), server.log_text()
        said = vxc(*ask, "check", "--exclude", "disk_flushes", "--exclude", "disk_room", status=1)
        assert "the certificate of the CA %s expires in 5 days" % name in said, said
        said = vxc("cert", "show", own)
        assert "%s: the certificate chain is valid only until the CA %s expires" % (file, name) in said, said
        assert server.stop() == 0


@check
def the_probes_name_an_expired_certificate_and_restart_nothing():
    old_root = issuer.authority('the "old" CA', dates=EXPIRED)  # its name must not break the JSON report
    own = directory("probed.tls", files([root, old_root], issuer.leaf(old_root, "DNS:" + NODE)))
    admin = "127.0.0.1:%d" % free_ports(1)[0]
    server = Node("probed", "--tls", own, "--admin", admin)
    ask = ["-e", server.endpoint, "--tls",
           directory("probed.admin", files([root, old_root], issuer.leaf(root, "DNS:" + ADMIN)))]

    def probe(path):
        request = urllib.request.Request("http://" + admin + path, headers={"Accept": "application/json"})
        try:
            with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request) as response:
                return response.status, response.read()
        except urllib.error.HTTPError as response:
            return response.code, response.read()
        except urllib.error.URLError:
            return 0, b""
    until(lambda: probe("/readyz?exclude=certificate")[0] == 200, what="the node is not ready otherwise")
    status, body = probe("/readyz")
    assert status == 503, body
    assert [one["name"] for one in json.loads(body)["checks"] if "expired at" in one["why"]] == ["certificate"], body
    assert probe("/livez")[0] == 200
    said = vxc(*ask, "check", "ready", status=2)
    assert "node.vxc.internal expired on" in said, said
    assert "expired on" in vxc(*ask, "check", "live")
    install(own, files([root], issuer.leaf(root, "DNS:" + NODE)))
    server.signal(signal.SIGHUP)
    until(lambda: probe("/readyz")[0] == 200, what="a renewal does not make the node ready")
    assert server.stop() == 0
    assert "is not responding" in vxc(*ask, "check", "live", status=2)


@check
def nodes_and_clients_may_have_different_authorities():
    servers = issuer.authority("servers")
    server = Node("separate", "--tls", directory("separate.tls", files([root], issuer.leaf(servers, "DNS:" + NODE))))
    for signer, status in ((root, 0), (servers, 5)):
        vxc("-e", server.endpoint, "--tls",
            directory("separate.admin", files([servers], issuer.leaf(signer, "DNS:" + ADMIN))), "user", "list",
            status=status)
    assert server.stop() == 0


@check
def a_certificate_that_no_client_accepts_is_reported_at_the_start():
    for_clients = issuer.leaf(root, "DNS:" + NODE, "extendedKeyUsage=clientAuth")
    try:
        Node("usage", "--tls", directory("usage.tls", files([root], for_clients)))
        raise AssertionError("the node has started")
    except NotStarted as failure:
        assert "tls.crt: the certificate node.vxc.internal is not a server certificate" in str(failure), failure
    server = Node("nameless", "--tls", directory("nameless.tls", files([root], issuer.leaf(root, None, subject=NODE))))
    assert "certificate_invalid" in server.log_text(), server.log_text()
    cannot_connect("it has no subjectAltName", "-e", server.endpoint, "--tls", operator, "ping")
    assert server.stop() == 0


finish()
