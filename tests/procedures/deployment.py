"""Machines on loopback that run vxcd with --discover, --site and users, and what the manual promises of them."""
import json
import os
import shutil
import subprocess
import sys
import threading
import time
from pathlib import Path

LIB = Path(__file__).resolve().parent.parent / "lib"
HANG_SECONDS = 60
PORTS = 10  # the largest layout has 6 machines, and growth adds 2 at a time, on the same ports


def eventually(find_problem):
    """Polls until the function returns nothing. Otherwise fails with its last result."""
    deadline = time.monotonic() + HANG_SECONDS
    while problem := find_problem():
        if time.monotonic() > deadline:
            raise AssertionError(problem)
        time.sleep(0.2)


class Machine:
    def __init__(self, deployment, site, port, is_extra=False):
        self.deployment, self.site, self.port, self.is_extra = deployment, site, port, is_extra
        self.address = f"127.0.0.1:{port}"
        self.data = deployment.work / f"{site}-{port}"
        self.log = self.data.with_suffix(".log")
        self.process = None

    def __repr__(self):
        return self.data.name

    def start(self):
        d = self.deployment
        command = [d.server / "vxcd", "--data", self.data, "--port", str(self.port), "--site", self.site,
                   "--discover", ",".join(m.address for m in d.machines), "--expect", str(d.expect),
                   "--secret-file", d.secret, "--memory", "128M", *d.options]
        with self.log.open("ab") as log:
            self.process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def stop(self):
        self.process.terminate()
        self.process.wait(timeout=HANG_SECONDS)
        self.process = None

    def kill(self):
        if self.process is not None:
            self.process.kill()
            self.process.wait()
            self.process = None

    def wipe(self):
        self.kill()
        shutil.rmtree(self.data, ignore_errors=True)

    def status(self):
        """What this node reports; {} if it does not serve."""
        done = self.deployment.vxc("status", "-o", "json", endpoints=self.address)
        return json.loads(done.stdout) if done.stdout.startswith("{") else {}


class Deployment:
    """`layout` lists the site of each machine. The first three are the founders."""

    def __init__(self, work, programs, layout):
        self.work, self.programs = work, programs
        self.server = programs  # the directory of the vxcd that is started next
        self.options = []
        self.secret = work / "secret"
        self.secret.touch(mode=0o600)
        self.secret.write_text(f"the secret of {work}\n")
        self.tokens = {}
        self.ports = [int(port) for port in subprocess.check_output(
            [sys.executable, "-I", "-S", LIB / "ports.py", str(PORTS), str(os.getpid())]).split()]
        self.machines = [Machine(self, site, port) for site, port in zip(layout, self.ports)]
        self.expect = 3
        self.voting_sites = set(layout[:3])
        self.acknowledged = set()
        self.writing = threading.Lock()  # a procedure holds it to pause the application
        self.write_count = 0
        self.closing = threading.Event()
        self.application = threading.Thread(target=self.run_application)

    def close(self):
        self.closing.set()
        if self.application.is_alive():
            self.application.join()
        for machine in self.machines:
            machine.kill()

    def running(self):
        return [m for m in self.machines if m.process is not None]

    def voters(self):
        return [m for m in self.running() if m.site in self.voting_sites]

    # ---- clients ----

    def vxc(self, *words, user="root", endpoints=None):
        token = ["--token-file", self.tokens[user]] if user in self.tokens else []
        endpoints = endpoints or ",".join(m.address for m in self.machines)
        return subprocess.run([self.programs / "vxc", "-e", endpoints, "--timeout", "5s", *token, *words],
                              stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False,
                              timeout=3 * HANG_SECONDS)

    def run(self, *words, is_done=lambda: False, **options):
        """Repeats a command, as the manual advises after a refusal or an unknown outcome."""
        def attempt():
            done = self.vxc(*words, **options)
            return done.returncode != 0 and not is_done() and f"vxc {words}: status {done.returncode}: {done.stderr}"
        eventually(attempt)

    def members(self):
        """The primary's list, by address; {} without a primary."""
        done = self.vxc("member", "list", "-o", "json")
        return {m["address"]: m for m in json.loads(done.stdout)} if done.returncode == 0 else {}

    def member(self, machine):
        found = {}

        def look():
            found.update(self.members())
            return machine.address not in found and f"{machine} is not a member"
        eventually(look)
        return found[machine.address]

    def add_users(self):
        for user, grant in ("root", "operator"), ("shop", "write:shop"):
            token = self.work / f"{user}.token"
            self.run("user", "add", user, "--grant", grant, "--token-out", token)
            self.tokens[user] = token
        self.options.append("--require-auth")

    def write(self):
        """With the endpoints of all machines, so that a second cluster would get some of the writes."""
        self.write_count += 1
        key = f"k{self.write_count}"
        turn = self.write_count % len(self.machines)
        endpoints = ",".join(m.address for m in self.machines[turn:] + self.machines[:turn])
        done = self.vxc("-n", "shop", "map", "put", "orders", key, "paid", user="shop", endpoints=endpoints)
        if done.returncode == 0:
            self.acknowledged.add(key)
        return done.returncode != 0 and f"the application cannot write: {done.stderr}"

    def run_application(self):
        while not self.closing.wait(0.2):
            with self.writing:
                self.write()

    # ---- what must hold after each procedure ----

    def membership_problem(self):
        for machine in self.running():
            assert machine.process.poll() is None, f"{machine} exited with status {machine.process.returncode}"
        members = self.members()
        if set(members) != {m.address for m in self.running()}:
            return f"the members are {members}, but {self.running()} are running"
        voters = [m for m in self.running() if members[m.address]["role"] != "standby"]
        if voters != self.voters():
            return f"the voters are {voters}, not {self.voters()}"
        newest = max(m["match_index"] for m in members.values())
        statuses = {m: m.status() for m in self.running()}
        ids = {m: status.get("cluster_id") for m, status in statuses.items()}
        if len(set(ids.values())) != 1 or None in ids.values():
            return f"the machines are not in one cluster: {ids}"
        for machine, status in statuses.items():
            if status["applied_index"] < newest:
                return f"{machine} has not caught up"
            topology = status.get("topology")
            if topology and (topology["voters"], topology["missing_voters"]) != (self.expect,
                                                                                  self.expect - len(voters)):
                return f"{machine} reports {topology} with {len(voters)} of {self.expect} voters"
        return None

    def data_problem(self):
        promised = set(self.acknowledged)
        done = self.vxc("-n", "shop", "map", "export", "orders", user="shop")
        if done.returncode != 0:
            return f"the application cannot read: {done.stderr}"
        lost = promised - {json.loads(line)["key"] for line in done.stdout.splitlines()}
        assert not lost, f"acknowledged writes are lost: {sorted(lost)}"
        denied = self.vxc("-n", "other", "map", "put", "m", "k", "v", user="shop")
        assert denied.returncode != 0, "a user can write outside its namespace"
        return None

    def settle(self):
        eventually(self.membership_problem)

    def verify(self):
        self.settle()
        with self.writing:
            eventually(self.write)
        eventually(self.data_problem)
