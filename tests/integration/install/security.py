"""Runs every procedure of docs/operators/security.md on real nodes and checks its outcome; run by security.sh.

security.py REPOSITORY WORK

The commands come from the page, and documents.py compares what they print with what the page shows. This file supplies
only what the page says in prose: which machine runs a block, copying files, and stopping nodes. Each machine is a shell
with its own directory. The test fails if the page has a shell block that was not run.
"""
import contextlib
import itertools
import json
import os
import re
import shutil
import signal
import socket
import ssl
import subprocess
import sys
import threading
import time
from pathlib import Path

from documents import Shell, blocks_of, matches, run_block

PAGE = "docs/operators/security.md"
HANG_S = 60
REPOSITORY, WORK = Path(sys.argv[1]), Path(sys.argv[2])
ENDPOINTS = "10.0.0.1:7400,10.0.0.2:7400,10.0.0.3:7400"
FIRST_NODE = re.compile(r"(--(?:host|admin|i-accept-plaintext-on) 10\.0\.0\.)1\b")
STABLE = "export VERTX_CLUSTER_ELECTION_TIMEOUT=2s VERTX_CLUSTER_HEARTBEAT=100ms"  # no election on a busy machine
running = []  # machines and applications, to stop at the end
application_numbers = itertools.count(1)


class Failure(Exception):
    """Ends the test: later procedures depend on earlier ones."""


def check(name, holds, detail=""):
    if not holds:
        raise Failure(f"{name}\n{detail}")
    print(f"ok {name}", flush=True)


def wait_for(name, condition):
    deadline = time.monotonic() + HANG_S
    while not condition():
        if time.monotonic() > deadline:
            raise Failure(f"{name}\ntimed out")
        time.sleep(0.02)


# ---- the page ----

class Page:
    def __init__(self):
        self.lines = (REPOSITORY / PAGE).read_text().splitlines()
        self.remaining = list(blocks_of(REPOSITORY / PAGE, PAGE))

    def heading_of(self, block):
        return next(line for line in reversed(self.lines[:block.line]) if line.startswith("#")).lstrip("# ")

    def take(self, heading):
        """The next block of that section. The caller must run it."""
        for block in self.remaining:
            if self.heading_of(block) == heading:
                self.remaining.remove(block)
                return block
        raise Failure(f'the section "{heading}" has another command block')


page = Page()


def follow(heading, *machines):
    block = page.take(heading)
    for machine in machines:
        machine.follow(block)
    return block


# ---- machines ----

class Machine(Shell):
    def __init__(self, name):
        super().__init__(WORK / name, WORK / f"{name}.notes", Path(os.environ["VXC_BIN"]).resolve())
        running.append(self)
        self.do('PATH="$VXC_BIN:$PATH"; vxc() { command vxc --timeout %ds "$@"; }' % HANG_S)

    def follow(self, block):
        if wrong := run_block(block, self):
            raise Failure("\n".join([f"{PAGE}:{block.line}: {page.heading_of(block)}", *wrong]))

    def do(self, command, is_script=False):
        status, printed, _ = self.run(command, is_script)
        if status != 0:
            raise Failure("\n".join([f"{self.folder.name}: {command}", f"status {status}", *printed]))
        return "\n".join(printed)

    def output(self):
        """Of the last command."""
        return (self.notes / f"{self.count}.out").read_text()

    def accepted(self, name, command):
        status, printed, _ = self.run(command)
        check(name, status == 0, "\n".join([command, *printed]))

    def rejected(self, name, command, reason):
        status, printed, _ = self.run(command)
        check(name, status != 0 and re.search(reason, "\n".join(printed)), "\n".join([command, *printed]))

    def copy(self, path, *machines, to=None):
        for machine in machines:
            source, target = self.folder / path, machine.folder / (to or path)
            if source.is_dir():
                shutil.copytree(source, target, dirs_exist_ok=True)
            else:  # by rename, so that a running program never reads half a file
                os.rename(shutil.copy(source, machine.folder / "incoming"), target)


class Node(Machine):
    def __init__(self, name, number):
        self.number, self.logs, self.start_command = number, [], ""
        super().__init__(f"{name}{number}")
        self.do(STABLE)

    def run(self, text, is_script=False):
        """The page shows the command for node 1."""
        result = super().run(FIRST_NODE.sub(rf"\g<1>{self.number}", text), is_script)
        if result[2]:
            self.start_command = text
            self.logs.append(self.notes / f"{self.count}.out")
        return result

    def log(self):
        return "".join(log.read_text() for log in self.logs)

    def stop(self):
        self.do("kill $! && wait $!")

    def logs_after(self, event, action):
        before = self.log().count(event)
        action()
        wait_for(f"node {self.number} logs {event}", lambda: self.log().count(event) > before)


class Cluster:
    """A workstation, three nodes, and a host for the application."""

    def __init__(self, name):
        self.admin, self.host = Machine(f"{name}-admin"), Machine(f"{name}-host")
        self.nodes = [Node(name, number) for number in (1, 2, 3)]

    def wait_until_healthy(self):
        """Until three members vote, and each has a write that is made now."""
        def match_indexes():
            status, printed, _ = self.admin.run("vxc member list -o json")
            members = json.loads("\n".join(printed)) if status == 0 else []
            voters = [member for member in members if member["role"] != "standby"]
            return [voter["match_index"] or 0 for voter in voters] if len(voters) == 3 else [0]

        wait_for("the cluster accepts a write", lambda: self.admin.run("vxc counter add restarts 1")[0] == 0)
        goal = int(self.admin.do("vxc status -o json | jq '[.members[].commit_index] | max'"))
        wait_for("all members have caught up", lambda: min(match_indexes()) >= goal)

    def rolling_restart(self, block=None):
        for node in self.nodes:
            node.stop()
            if block:
                node.follow(block)
            else:
                node.do(node.start_command)
            self.wait_until_healthy()


def stop_all():
    while running:
        running.pop().end()


class Application:
    """Two long-running clients with sessions: one holds a lock, the other writes continuously. Both exit on failure."""

    def __init__(self, host, options):
        name = f"application-{next(application_numbers)}"
        vxc = ["vxc", "-e", ENDPOINTS, "-n", "shop", "--timeout", f"{HANG_S}s", *options.split()]
        self.errors, self.acked = host.notes / f"{name}.errors", host.notes / f"{name}.acked"
        self.acked.touch()
        with self.errors.open("w") as errors:
            self.holder, self.writer = (
                subprocess.Popen([*vxc, *words], cwd=host.folder, stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                 stderr=errors, bufsize=0)
                for words in (["lock", "run", name, "--", "sh", "-c", "echo held && cat"],
                              ["map", "import", name, "-", "--acked", self.acked]))
        self.sent, self.paused, self.ending = 0, threading.Lock(), threading.Event()
        self.thread = threading.Thread(target=self.write, daemon=True)
        running.append(self)
        self.thread.start()
        if self.holder.stdout.readline() != b"held\n":
            raise Failure(f"the application acquires its lock\n{self.errors.read_text()}")
        self.check_running(f"an application runs with {options or 'no credentials'}")

    def write(self):
        with contextlib.suppress(BrokenPipeError):  # check_running() reports it
            while not self.ending.wait(0.02):
                with self.paused:
                    self.writer.stdin.write(b'{"key":"%d","value":"v"}\n' % self.sent)
                    self.sent += 1

    def is_running(self):
        return self.holder.poll() is None and self.writer.poll() is None

    def wait_for_writes(self, count):
        wait_for("the application's writes are acknowledged",
                 lambda: len(self.acked.read_text().splitlines()) >= count or not self.is_running())

    @contextlib.contextmanager
    def idle(self):
        with self.paused:
            self.wait_for_writes(self.sent)
            yield

    def check_running(self, name):
        self.wait_for_writes(self.sent + 2)
        check(name, self.is_running(), self.errors.read_text())

    def end(self):
        self.ending.set()
        self.holder.terminate()  # releases the lock and ends its command
        self.writer.kill()
        self.thread.join()
        for process in (self.holder, self.writer):
            process.communicate()

    def stop(self):
        running.remove(self)
        self.end()


def shop(token="shop.token", tls="certs/client"):
    return f"vxc -e {ENDPOINTS} --tls {tls} --token-file {token} -n shop map put m k v"


def billing(tls="certs/billing"):
    return f"vxc --tls {tls} -n billing map put m k v"


def http(path, token=None):
    header = f'-H "Authorization: Bearer $(cat {token})"' if token else ""
    return ("curl -fsS -o /dev/null --cacert certs/client/ca.crt "
            f"--connect-to node.vxc.internal:7480:10.0.0.1:7480 {header} https://node.vxc.internal:7480{path}")


def served_certificate(node, port):
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.load_verify_locations(node.folder / "certs/node/ca.crt")
    with socket.create_connection((f"10.0.0.{node.number}", port), HANG_S) as plain:
        with context.wrap_socket(plain, server_hostname="node.vxc.internal") as secure:
            return secure.getpeercert(binary_form=True)


NO_PERMISSION = r"lacks \w+ permission"
BAD_TOKEN = "token"
REFUSED = "refused|revoked"
UNKNOWN_CA = r"ca\.crt"
NO_CREDENTIALS = "authentication required"


# ---- a new cluster ----

def set_up(c):
    follow("Set up a cluster", c.admin)
    for path in ("certs/node", "secret"):
        c.admin.copy(path, *c.nodes)
    follow("Set up a cluster", *c.nodes)
    follow("Set up a cluster", c.admin)
    c.wait_until_healthy()
    c.admin.rejected("the generic client certificate cannot write", billing("certs/client"), NO_PERMISSION)
    c.admin.rejected("the node certificate cannot write", billing("certs/node"), NO_PERMISSION)


def add_users(c):
    follow("Add a user", c.admin)
    follow("Add a user", c.admin)
    c.admin.rejected("a certificate's user is limited to its grants", "vxc --tls certs/billing -n shop map get m k",
                     NO_PERMISSION)
    for path in ("certs/client", "shop.token"):
        c.admin.copy(path, c.host)
    c.application = Application(c.host, "--tls certs/client --token-file shop.token")

    follow("Change grants", c.admin)
    c.admin.rejected("a removed grant is gone", "vxc --token-file shop.token -n billing map get m k", NO_PERMISSION)
    c.application.check_running("the application is not disturbed by changes of other grants")

    follow("Add a monitoring user", c.admin)
    c.admin.rejected("the monitoring user cannot read data", "vxc --token-file prometheus.token -n shop map get m k",
                     NO_PERMISSION)
    c.admin.rejected("metrics need credentials", http("/metrics"), "401")
    c.admin.rejected("metrics need the monitor permission", http("/metrics", "shop.token"), "403")
    c.admin.accepted("probes need no credentials", http("/livez"))


def limit(c):
    follow("Tenant limits", c.admin)
    large = "head -c 2M /dev/zero | vxc --token-file shop.token -n shop map put m large -"
    c.admin.rejected("a write over the namespace's limit fails", large, "limit")
    c.admin.accepted("other namespaces are not limited", "head -c 2M /dev/zero | vxc -n billing map put m large -")
    follow("Tenant limits", c.admin)
    c.admin.accepted("the write succeeds without the limit", large)
    for resource, value in (("user-sessions", 50), ("user-connections", 100)):
        c.admin.do(f"vxc limit set {resource} shop 1")  # the application uses at least that
        c.admin.rejected(f"{resource} is enforced", "vxc --token-file shop.token -n shop lock run l -- true", "limit")
        c.admin.do(f"vxc limit set {resource} shop {value}")
    c.application.check_running("the application is not disturbed by lowered limits")


def audit(c):
    vxc = "vxc --token-file shop.token"
    c.admin.do(f"{vxc} -n shop map put carts k v && {vxc} -n shop --yes map clear carts")
    shown = [line for line in page.lines if re.match(r"\w+ audit ", line)]

    def missing():
        c.admin.run(f"{vxc} -n billing map get m k")  # repeated, because denials are rate-limited
        logged = [line for node in c.nodes for line in node.log().splitlines()]
        return [sample for sample in shown if not any(matches(f"…{sample}", line) for line in logged)]

    wait_for("the nodes log the audit lines that the page shows", lambda: not missing())
    check("the nodes log the audit lines that the page shows", shown)


def revoke(c):
    c.admin.do("vxc snapshot save before.snap && cp shop.token first.token && cp certs/billing/tls.crt stolen.crt")
    follow("Rotate a token", c.admin)
    c.admin.copy("shop.token", c.host)
    c.admin.accepted("the new token is accepted", shop())
    c.admin.accepted("the previous token is still accepted", shop("first.token"))
    c.application.check_running("the application is not disturbed by a token rotation")

    c.admin.do("cp shop.token second.token")
    with c.application.idle():
        follow("Revoke a token", c.admin)
        for token in ("first.token", "second.token"):
            c.admin.rejected(f"the revoked {token} is rejected", shop(token), BAD_TOKEN)
        c.admin.copy("shop.token", c.host)
    c.application.check_running("the application continues with the new token and keeps its lock")

    c.admin.do("cp -r certs/billing stolen && vxc cert issue certs billing")
    refuse = follow("Revoke a certificate", c.admin)
    c.admin.rejected("a refused certificate is rejected", billing(), REFUSED)
    c.admin.rejected("so is an earlier certificate for its key", billing("stolen"), REFUSED)
    c.admin.rejected("a token does not help it", shop(tls="certs/billing"), REFUSED)
    follow("Revoke a certificate", c.admin)
    c.admin.accepted("the certificate is accepted when the entry is removed", billing())
    c.admin.follow(refuse)
    follow("Revoke a certificate", c.admin)
    c.admin.accepted("a certificate with a new key is accepted", billing())
    c.admin.rejected("the old key stays rejected", billing("stolen"), REFUSED)

    follow("Remove a user", c.admin)
    c.admin.rejected("the token of a removed user is rejected", "vxc --token-file prometheus.token member list",
                     BAD_TOKEN)
    c.application.check_running("the application is not disturbed by the revocation of other users")


def restore(c):
    c.application.stop()
    c.admin.copy("before.snap", c.nodes[0])
    for node in c.nodes:
        node.stop()
        node.do("rm -r d")
    printed = c.nodes[0].do("vxc snapshot restore before.snap --data d")
    for node in c.nodes:
        node.do(node.start_command)
    check("the restore warns about users and tokens", "users" in printed and "tokens" in printed, printed)
    c.wait_until_healthy()
    c.admin.accepted("a restore brings back a revoked token", shop("first.token"))
    c.admin.accepted("and a refused certificate", billing("stolen"))
    c.admin.rejected("a token from after the snapshot is rejected", shop(), BAD_TOKEN)
    follow("After a restore", c.admin)
    c.admin.rejected("the token is revoked again", shop("first.token"), BAD_TOKEN)
    c.admin.rejected("the certificate is refused again", billing("stolen"), REFUSED)
    c.admin.rejected("the user is removed again", "vxc --token-file prometheus.token member list", BAD_TOKEN)
    c.admin.copy("shop.token", c.host)
    c.application = Application(c.host, "--tls certs/client --token-file shop.token")


def deploy(c, reload):
    """Copies the TLS directories. New clients must be able to connect at every stage."""
    for node in c.nodes:
        c.admin.copy("certs/node", node)
        node.logs_after("tls_files_read", lambda: node.follow(reload))
        c.host.do(shop())
        c.admin.do(billing())
    c.admin.copy("certs/client", c.host)
    c.host.do(shop())


def renew(c):
    follow("Renew a certificate", c.admin)
    reload = page.take("Renew a certificate")
    deploy(c, reload)
    follow("Renew a certificate", c.admin)
    shown = c.admin.output().split()
    until = c.admin.do("vxc cert show certs/node/tls.crt -o json | jq -r '.[0].until'")
    check("every node reports the new expiry date", shown == [until] * 3, f"{shown}, expected {until}")
    issued = ssl.PEM_cert_to_DER_cert((c.admin.folder / "certs/node/tls.crt").read_text())
    for port in (7400, 7480):
        wait_for(f"port {port} serves the new certificate",
                 lambda: all(served_certificate(node, port) == issued for node in c.nodes))
    c.application.check_running("the application is not disturbed by a renewal")

    c.admin.do("cp -r certs/billing retired")
    for _ in range(3):
        follow("Rotate the CA", c.admin)
        deploy(c, reload)
    c.admin.rejected("a client that trusts only the old CA rejects the nodes", billing("retired"), UNKNOWN_CA)
    c.admin.do("cp certs/ca/ca.crt retired")
    c.admin.rejected("a certificate of the old CA is rejected", billing("retired"), UNKNOWN_CA)
    c.application.check_running("the application is not disturbed by a CA rotation")


def change_secret(c):
    c.admin.do("cp secret old-secret")
    follow("Change the cluster secret", c.admin)
    # Each step ends with a change of secret.other. A node can also log the state in the middle of the swap.
    for node in c.nodes:
        node.logs_after('secret.other" known=yes', lambda: c.admin.copy("secret.other", node))
    for known in ("yes", "no"):
        block = page.take("Change the cluster secret")
        for node in c.nodes:
            node.logs_after(f'secret.other" known={known}', lambda: node.follow(block))
    c.rolling_restart()
    c.application.check_running("the nodes reconnect with the new CA and secret, without disturbing the application")

    node = c.nodes[2]
    node.stop()
    c.admin.copy("old-secret", node, to="secret")
    node.logs_after("ESECRET", lambda: node.do(node.start_command))
    node.stop()
    c.admin.copy("secret.other", node, to="secret")
    node.do(node.start_command)
    c.wait_until_healthy()
    print("ok a node with the old secret is rejected, and rejoins with the new one")


def recover_administrator(c):
    c.admin.do("rm -r certs/admin")
    follow("Recover administrator access", c.admin)
    c.admin.accepted("the CA issues a new administrator certificate", "vxc user list")

    c.admin.do("rm -r certs")
    c.host.copy("certs/client/ca.crt", c.admin, to="cluster-ca.crt")
    follow("Recover administrator access", c.admin)
    c.admin.rejected("the second CA is not trusted at first", "vxc --tls rescue/admin user list", UNKNOWN_CA)
    c.admin.copy("rescue/ca/ca.crt", *c.nodes, to="rescue-ca.crt")
    trust = page.take("Recover administrator access")
    for node in c.nodes:
        node.logs_after("tls_files_read", lambda: node.follow(trust))
    follow("Recover administrator access", c.admin)
    c.admin.accepted("the new administrator can add users", "vxc --tls rescue/admin user add rescued")
    c.host.accepted("existing credentials still work", shop())
    c.application.check_running("the application is not disturbed by the recovery")


# ---- other clusters ----

def use_own_ca(c):
    new_key = "-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes"
    sign = "openssl x509 -req -days 30 -copy_extensions copy"
    follow("Use your own CA", c.admin)
    c.admin.do(f"""set -e; mkdir web; umask 077; openssl rand -hex 32 >secret
        openssl req -x509 {new_key} -keyout root.key -out root.crt -subj /CN=root
        openssl req {new_key} -keyout issuer.key -subj /CN=issuer -addext basicConstraints=critical,CA:TRUE |
            {sign} -CA root.crt -CAkey root.key -out issuer.crt
        openssl req {new_key} -keyout web/tls.key -out web.csr -subj /CN=web -addext subjectAltName=DNS:web.example.com
        for name in node ops web; do
            {sign} -in $name.csr -CA issuer.crt -CAkey issuer.key -out $name/tls.crt
            cat issuer.crt >>$name/tls.crt
            cp root.crt $name/ca.crt
        done""", is_script=True)
    c.admin.do(f"export VERTX_CLUSTER_ENDPOINTS={ENDPOINTS}")
    for path in ("node", "secret"):
        c.admin.copy(path, *c.nodes)
    follow("Use your own CA", *c.nodes)
    follow("Use your own CA", c.admin)
    web = "vxc --tls web --tls-name vxc.example.com -n shop"
    c.admin.accepted("a certificate of a company CA authenticates its user", f"{web} map list")
    c.admin.rejected("that user is limited to its grants", f"{web} map put m k v", NO_PERMISSION)
    c.admin.rejected("clients check the name of the nodes", "vxc --tls ops user list", "node.vxc.internal")


def secure_running_cluster(c):
    c.admin.do("vxc cert init certs && (umask 077 && openssl rand -hex 32 >secret)")
    c.admin.do(f"export VERTX_CLUSTER_ENDPOINTS={ENDPOINTS}")
    c.admin.copy("certs/client", c.host)
    for node in c.nodes:
        for path in ("certs/node", "secret"):
            c.admin.copy(path, node)
        node.do("NODES=10.0.0.1,10.0.0.2,10.0.0.3")
        node.do("vxcd --data d --host 10.0.0.1 --discover $NODES --expect 3 --secret-file secret "
                "--i-accept-plaintext-on 10.0.0.1")
    plaintext = Application(c.host, "")
    c.rolling_restart(page.take("Enable TLS"))
    plaintext.check_running("a plaintext client is not disturbed while the nodes get TLS")

    def plaintext_connections():
        return sum(int(c.admin.do(f"vxc -e 10.0.0.{n}:7400 status -o json | jq .clear_connections")) for n in (1, 2, 3))

    c.admin.do("export VERTX_CLUSTER_CLIENT_TLS=certs/admin")
    check("plaintext connections are counted", plaintext_connections() > 0)
    generic = Application(c.host, "--tls certs/client")
    plaintext.stop()
    wait_for("no plaintext connection is left", lambda: plaintext_connections() == 0)
    follow("Enable TLS", c.admin)
    c.rolling_restart(page.take("Enable TLS"))
    generic.check_running("a TLS client is not disturbed while plaintext is turned off")
    wait_for("plaintext is rejected",  # vxc retries this until its timeout
             lambda: "requires TLS" in "".join(c.host.run(f"vxc -e {ENDPOINTS} --timeout 500ms ping")[1]))
    print("ok plaintext is rejected")

    follow("Require authentication", c.admin)
    c.admin.copy("shop.token", c.host)
    application = Application(c.host, "--tls certs/client --token-file shop.token")
    generic.stop()
    c.rolling_restart(page.take("Require authentication"))
    follow("Require authentication", c.admin)
    application.check_running("a client with a token is not disturbed by --require-auth")
    c.admin.rejected("the generic client certificate has lost its access", billing("certs/client"), NO_PERMISSION)

    local = Node("local", 1)
    local.do("vxcd --data d --port 7400")
    follow("Require authentication", local)
    local.stop()
    local.do("vxcd --data d --port 7400 --require-auth")
    local.rejected("loopback needs credentials", "vxc -e 127.0.0.1:7400 user list", NO_CREDENTIALS)
    local.accepted("the operator's token works on loopback", "vxc -e 127.0.0.1:7400 --token-file root.token user list")


def main():
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    stories = {
        "new": (set_up, add_users, limit, audit, revoke, restore, renew, change_secret, recover_administrator),
        "company": (use_own_ca,),
        "plaintext": (secure_running_cluster,),
    }
    try:
        for name, steps in stories.items():
            cluster = Cluster(name)
            for step in steps:
                began = time.monotonic()
                step(cluster)
                print(f"# {step.__name__}: {time.monotonic() - began:.1f} s")
            stop_all()
        check("every command block of the page was run", not page.remaining,
              "\n".join(f"{PAGE}:{block.line}" for block in page.remaining))
    except Failure as failure:
        print("not ok " + str(failure).replace("\n", "\n#   "))
        for node in (machine for machine in running if isinstance(machine, Node)):
            print("\n".join(f"#   {node.folder.name}: {line}" for line in node.log().splitlines()[-8:]))
        sys.exit(1)
    finally:
        stop_all()


if __name__ == "__main__":
    main()
