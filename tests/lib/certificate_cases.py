"""Test certificates, and the verdict that the C client, the Java client, a node and its admin port must reach on each.

    python3 certificate_cases.py DIR

writes DIR/cases.tsv with the columns kind, case, name, verdict and mention, and for each case the TLS directories
DIR/CASE/node and DIR/CASE/client. `mention` is the certificate that the error must name, or "-".

    server          A client that wants `name` connects to the node. The verdict is accept, reject, or unusable:
                    clients reject the certificate, and vxcd does not start with it.
    client          The node authenticates the client as `name` (accept), or does not (reject).
    reload-node     The files of DIR/CASE/next replace those of the node or the client; a file that next lacks is
    reload-client   deleted. The new files are used (accept), or the old ones stay in use (reject).
"""
import itertools
import os
import subprocess
import sys
import tempfile
import time
from typing import NamedTuple, Optional

NODE = "node.vxc.internal"
ADMIN = "admin.vxc.internal"
BOM = "\ufeff"
DAY_S = 86400
VALID, EXPIRED, FUTURE = (-DAY_S, 365 * DAY_S), (-30 * DAY_S, -DAY_S), (DAY_S, 365 * DAY_S)
CONFIG = """[ca]
default_ca = here
[here]
database = index.txt
new_certs_dir = .
rand_serial = yes
default_md = sha256
policy = any
unique_subject = no
[any]
commonName = supplied
"""


class Certificate(NamedTuple):
    path: str
    key: str  # the path of its key


class Case(NamedTuple):
    kind: str
    case: str
    name: str
    verdict: str
    mention: str


def read(path):
    with open(path, encoding="utf-8", newline="") as file:
        return file.read()


def write(path, text):
    with open(path, "w", encoding="utf-8", newline="") as file:
        file.write(text)


def pem(*certificates):
    return "".join(read(one.path) for one in certificates)


def files(trusted, *chain):
    """The contents of a TLS directory."""
    own = {"tls.crt": pem(*chain), "tls.key": read(chain[0].key)} if chain else {}
    return {"ca.crt": pem(*trusted), **own}


def install(directory, contents):
    """Makes `contents` the only TLS files in the directory."""
    os.makedirs(directory, exist_ok=True)
    for name in ("ca.crt", "tls.key", "tls.crt"):
        path = os.path.join(directory, name)
        if name in contents:
            write(path + ".new", contents[name])
            os.chmod(path + ".new", 0o600)
            os.replace(path + ".new", path)
        elif os.path.exists(path):
            os.remove(path)


class Issuer:
    """Signs certificates with the openssl command. Dates are (begin, end), in seconds from now."""

    def __init__(self, directory):
        self.directory = directory
        self.numbers = itertools.count()
        os.makedirs(directory, exist_ok=True)
        write(os.path.join(directory, "ca.cnf"), CONFIG)
        write(os.path.join(directory, "index.txt"), "")
        self.leaf_key = self.key()

    def openssl(self, *words):
        done = subprocess.run(["openssl", *words], cwd=self.directory, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, text=True, check=False)
        assert done.returncode == 0, done.stdout

    def key(self):
        path = os.path.join(self.directory, "%d.key" % next(self.numbers))
        self.openssl("req", "-new", "-config", os.devnull, "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256",
                     "-nodes", "-subj", "/CN=x", "-keyout", path, "-out", path + ".csr")
        return path

    def sign(self, subject, issuer: Optional[Certificate], key, dates, extensions):
        path = os.path.join(self.directory, "%d.crt" % next(self.numbers))
        begin, end = (time.strftime("%Y%m%d%H%M%SZ", time.gmtime(time.time() + offset)) for offset in dates)
        signer = ["-cert", issuer.path, "-keyfile", issuer.key] if issuer else ["-selfsign", "-keyfile", key]
        write(os.path.join(self.directory, "extensions"), "".join(line + "\n" for line in extensions))
        self.openssl("ca", "-batch", "-notext", "-config", "ca.cnf", *signer, "-in", key + ".csr", "-subj",
                     "/CN=" + subject, "-startdate", begin, "-enddate", end, "-extfile", "extensions", "-out", path)
        return Certificate(path, key)

    def authority(self, subject, issuer=None, dates=VALID, key=None):
        return self.sign(subject, issuer, key or self.key(), dates,
                         ["basicConstraints=critical,CA:TRUE", "keyUsage=keyCertSign"])

    def leaf(self, issuer, names, *extensions, dates=VALID, subject="leaf", key=None):
        return self.sign(subject, issuer, key or self.leaf_key, dates,
                         ["basicConstraints=CA:FALSE", *(["subjectAltName=" + names] if names else []), *extensions])


class Table:
    """The authorities that the cases share, and the cases so far."""

    def __init__(self, directory, issuer):
        self.directory, self.issuer, self.cases = directory, issuer, []
        self.root = root = issuer.authority("root")
        self.other = issuer.authority("other-root")
        self.middle = issuer.authority("intermediate", root)
        self.old_root = issuer.authority("expired-root", dates=EXPIRED)
        self.old_middle = issuer.authority("expired-intermediate", root, EXPIRED)
        self.early_middle = issuer.authority("future-intermediate", root, FUTURE)
        self.no_authority = issuer.leaf(root, None, subject="no-authority", key=issuer.key())
        self.leaves = {}

    def leaf(self, issuer, names, *extensions, **options):
        arguments = (issuer, names, extensions, tuple(options.items()))
        if arguments not in self.leaves:
            self.leaves[arguments] = self.issuer.leaf(issuer, names, *extensions, **options)
        return self.leaves[arguments]

    def add(self, kind, case, verdict, name=NODE, mention="-", **directories):
        case = "%s-%s" % (kind, case)
        directories.setdefault("node", files([self.root], self.leaf(self.root, "DNS:" + NODE)))
        directories.setdefault("client", files([self.root], self.leaf(self.root, "DNS:" + ADMIN)))
        for which, contents in directories.items():
            install(os.path.join(self.directory, case, which), contents)
        self.cases.append(Case(kind, case, name, verdict, mention))

    def chains(self, name):
        """The cases that are the same on both sides: case, verdict, mention, the chain, who the peer trusts."""
        root, names = self.root, "DNS:" + name

        def below(issuer):
            return [self.leaf(issuer, names), issuer]
        return [
            ("plain", "accept", "-", [self.leaf(root, names)], [root]),
            ("intermediate", "accept", "-", below(self.middle), [root]),
            ("root-in-chain", "accept", "-", [*below(self.middle), root], [root]),
            ("trusted-intermediate", "accept", "-", below(self.middle)[:1], [self.middle]),
            ("unrelated-expired-authority", "accept", "-", [self.leaf(root, names)], [self.old_root, root]),
            ("separate-authorities", "accept", "-", [self.leaf(self.other, names)], [self.other]),
            ("unknown-authority", "reject", name, [self.leaf(self.other, names)], [root]),
            ("missing-intermediate", "reject", name, below(self.middle)[:1], [root]),
            ("expired", "reject", name, [self.leaf(root, names, dates=EXPIRED)], [root]),
            ("not-yet-valid", "reject", name, [self.leaf(root, names, dates=FUTURE)], [root]),
            ("expired-intermediate", "reject", "expired-intermediate", below(self.old_middle), [root]),
            ("future-intermediate", "reject", "future-intermediate", below(self.early_middle), [root]),
            ("expired-root", "reject", "expired-root", below(self.old_root)[:1], [root, self.old_root]),
            ("common-name-only", "reject", "-", [self.leaf(root, None, subject=name)], [root]),
            ("common-name-beside-another-name", "reject", "-", [self.leaf(root, "DNS:x.example", subject=name)],
             [root]),
        ]

    def encodings(self, name):
        """Valid files as editors and `cat` leave them. The root is the second certificate of ca.crt."""
        leaf = self.leaf(self.middle, "DNS:" + name)
        parts = {"ca.crt": [pem(self.other), pem(self.root)], "tls.crt": [pem(leaf), pem(self.middle)],
                 "tls.key": [read(leaf.key)]}
        changes = {
            "bom": lambda text: BOM + text,
            "crlf": lambda text: text.replace("\n", "\r\n"),
            "bom-without-final-newline": lambda text: BOM + text.rstrip().replace("\n", "\r\n"),
            "indented": lambda text: "a comment\n\n  " + text.replace("\n", " \n  "),
        }
        return [(case, {file: "".join(map(change, texts)) for file, texts in parts.items()})
                for case, change in changes.items()]


def add_server_cases(table):
    root, node = table.root, "DNS:" + NODE
    admin = table.leaf(root, "DNS:" + ADMIN)
    for case, verdict, mention, chain, trusted in table.chains(NODE):
        table.add("server", case, verdict, mention=mention, node=files([root], *chain), client=files(trusted, admin))
    for case, verdict, names, wanted in (
            ("upper-case", "accept", "DNS:Node.VXC.internal", NODE),
            ("trailing-dot", "accept", node, NODE + "."),
            ("uri", "reject", "URI:vxc://" + NODE, NODE),
            ("ip", "accept", "IP:127.0.0.1", "127.0.0.1"),
            ("ip-as-dns", "reject", "DNS:127.0.0.1", "127.0.0.1"),
            ("wildcard", "accept", "DNS:*.vxc.internal", NODE),
            ("wildcard-two-labels", "reject", "DNS:*.vxc.internal", "a." + NODE),
            ("wildcard-no-label", "reject", "DNS:*.vxc.internal", "vxc.internal"),
            ("wildcard-partial", "reject", "DNS:no*.vxc.internal", NODE),
            ("wildcard-inside", "reject", "DNS:node.*.internal", NODE),
            ("wildcard-top-level", "reject", "DNS:*.internal", "vxc.internal")):
        table.add("server", case, verdict, wanted, node=files([root], table.leaf(root, names)))
    for case, verdict, usage in (
            ("server-usage", "accept", "extendedKeyUsage=serverAuth"),
            ("any-usage", "accept", "extendedKeyUsage=anyExtendedKeyUsage"),
            ("client-usage", "unusable", "extendedKeyUsage=clientAuth"),
            ("key-not-for-signing", "unusable", "keyUsage=keyAgreement")):
        table.add("server", case, verdict, node=files([root], table.leaf(root, node, usage)))
    table.add("server", "issuer-is-no-authority", "unusable",
              node=files([root], table.leaf(table.no_authority, node), table.no_authority))
    for (case, server), (_, client) in zip(table.encodings(NODE), table.encodings(ADMIN)):
        table.add("server", case, "accept", node=server, client=client)


def add_client_cases(table):
    root = table.root
    node = table.leaf(root, "DNS:" + NODE)
    for case, verdict, mention, chain, trusted in table.chains(ADMIN):
        table.add("client", case, verdict, ADMIN, mention, node=files(trusted, node), client=files([root], *chain))
    for case, verdict, leaf in (
            ("server-usage", "accept", table.leaf(root, "DNS:" + ADMIN, "extendedKeyUsage=serverAuth")),
            ("client-usage", "accept", table.leaf(root, "DNS:" + ADMIN, "extendedKeyUsage=clientAuth")),
            ("wildcard-is-no-pattern", "reject", table.leaf(root, "DNS:*.vxc.internal"))):
        table.add("client", case, verdict, ADMIN, client=files([root], leaf))
    for (case, server), (_, client) in zip(table.encodings(NODE), table.encodings(ADMIN)):
        table.add("client", case, "accept", ADMIN, node=server, client=client)


def add_reload_cases(table, side, name):
    root, middle, other, names = table.root, table.middle, table.other, "DNS:" + name
    old, new = (table.leaf(middle, names, subject=subject) for subject in ("leaf", "renewed"))
    before, renewed = files([root], old, middle), files([root], new, middle)
    expired = table.leaf(root, names, dates=EXPIRED)

    def add(case, verdict, after, mention="-", start=before):
        table.add("reload-" + side, case, verdict, name, mention, next=after, **{side: start})
    add("renewed", "accept", renewed)
    add("new-authority", "accept", files([root, other], table.leaf(other, names)))
    add("outside-authority-with-its-root", "accept", files([root], table.leaf(other, names), other))
    add("outside-authority-renewed", "accept", files([other], new, middle), start=files([other], old, middle))
    add("intermediate-added", "accept", renewed, start=files([root], old))
    add("expired-is-replaced", "accept", renewed, start=files([root], expired))
    add("expired-gets-an-authority", "accept", files([root, other], expired), start=files([root], expired))
    add("expired", "reject", files([root], expired), name)
    add("not-yet-valid", "reject", files([root], table.leaf(root, names, dates=FUTURE)), name)
    for issuer, subject in ((table.old_middle, "expired-intermediate"), (table.early_middle, "future-intermediate")):
        add(subject, "reject", files([root], table.leaf(issuer, names), issuer), subject)
    add("expired-root", "reject", files([root, table.old_root], table.leaf(table.old_root, names)), "expired-root")
    add("missing-intermediate", "reject", files([root], new))
    add("wrong-intermediate", "reject", files([root], new, other))
    add("unknown-authority", "reject", files([root], table.leaf(other, names)))
    add("only-expired-authorities", "reject", files([table.old_root], new, middle), "expired-root")
    add("common-name-only", "reject", files([root], table.leaf(root, None, subject=name)))
    add("wrong-key", "reject", {**renewed, "tls.key": read(other.key)})
    add("no-certificate", "reject", files([root]))
    for file, text in renewed.items():
        add("empty-" + file, "reject", {**renewed, file: ""})
        add("truncated-" + file, "reject", {**renewed, file: text[:-100]})
        add("missing-" + file, "reject", {one: renewed[one] for one in renewed if one != file})
    add("truncated-in-a-begin-line", "reject", {**renewed, "ca.crt": pem(root) + "-----BEGIN CERT"})
    if side == "node":
        add("own-authority-dropped", "reject", files([other], old, middle), "root")
        add("own-authority-dropped-with-its-root", "accept", files([other], old, middle, root))
        add("client-usage", "reject", files([root], table.leaf(root, names, "extendedKeyUsage=clientAuth")))
        add("another-name", "reject", files([root], table.leaf(root, "DNS:" + ADMIN)), ADMIN)
        add("wildcard", "accept", files([root], table.leaf(root, "DNS:*.vxc.internal")))
    else:
        add("own-authority-dropped", "accept", files([other], old, middle))


def generate(directory):
    """Writes the cases, and returns them."""
    with tempfile.TemporaryDirectory() as scratch:
        table = Table(directory, Issuer(scratch))
        add_server_cases(table)
        add_client_cases(table)
        add_reload_cases(table, "node", NODE)
        add_reload_cases(table, "client", ADMIN)
    write(os.path.join(directory, "cases.tsv"), "".join("\t".join(case) + "\n" for case in table.cases))
    return table.cases


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit("usage: certificate_cases.py DIR")
    generate(sys.argv[1])
