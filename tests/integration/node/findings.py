"""Run by findings.sh: findings.py REPOSITORY PORT.

Most conditions cannot be held in a real cluster. So each case edits the status of the real node at PORT, and a relay
for each member passes everything else to that node. vxc check, doctor, status and top run against the relays, and
findings_page gives the same statuses to the code behind the web UI and /readyz.
"""
import concurrent.futures
import contextlib
import copy
import json
import pathlib
import re
import select
import socket
import struct
import subprocess
import sys
import threading
import time

sys.path.insert(0, str(pathlib.Path(__file__).parents[2] / "lib"))
import wire  # noqa: E402

ROOT, PORT = pathlib.Path(sys.argv[1]), int(sys.argv[2])
DAY_S, UNSUPPORTED = 86400, -32


def run(*words):
    done = subprocess.run(words, capture_output=True, text=True, timeout=wire.HANG_SECONDS, check=False)
    return done.returncode, done.stdout, done.stderr


TABLE = json.loads(run("findings_page")[1])
RULES = {rule["name"]: rule for rule in TABLE["rules"]}
T = TABLE["thresholds"]
REAL = json.loads(run("vxc", "-e", f"127.0.0.1:{PORT}", "--timeout", "60s", "-o", "json", "status")[1])


class Cluster:
    """A healthy cluster with one member for each letter of `sites`; a capital letter is a voter. Node 1 is the
    primary."""

    def __init__(self, sites="AAA"):
        self.listed = [{"id": i, "role": "primary" if i == 1 else "backup" if site.isupper() else "standby",
                        "voter": site.isupper(), "site": site.lower(), "match_index": 50000, "silent_ms": 10,
                        "lag_ms": 100, "silent": False} for i, site in enumerate(sites, 1)]
        self.nodes, self.skew_ms = {}, {}
        for m in self.listed:
            self.nodes[m["id"]] = copy.deepcopy(REAL) | {
                "node_id": m["id"], "role": m["role"], "site": m["site"], "lag_ms": 100, "members": self.listed,
                "last_index": 50000, "commit_index": 50000, "applied_index": 50000, "trouble": "", "flush_slow_ms": 0,
                "disk_free_bytes": 500 << 30, "disk_total_bytes": 1000 << 30, "disk_headroom_bytes": 499 << 30,
                "data": "/nonexistent"}
        self.set(None, {"topology.voters": sum(m["voter"] for m in self.listed), "topology.sites": []})

    def set(self, ids, fields, optional=False):
        """Unless a field is optional, the real node must have it, so that a renamed one is noticed."""
        for i in ids or self.nodes:
            for path, value in fields.items():
                *parents, key = path.split(".")
                place = self.nodes[i]
                for parent in parents:
                    place = place[parent]
                assert optional or key in place, path
                place[key] = value
        return self

    def member(self, i, **fields):
        self.listed[i - 1].update(fields)
        return self

    def mute(self, *ids):
        self.nodes.update(dict.fromkeys(ids))
        return self

    def lose(self, *ids):
        for i in ids:
            self.member(i, role="unreachable", silent=True, silent_ms=7000)
        return self.mute(*ids)

    def skew(self, i, ms):
        self.skew_ms[i] = ms
        return self

    def only(self, *fields):
        self.nodes = {i: {key: node[key] for key in fields} for i, node in self.nodes.items()}
        return self

    def status(self, i):
        node = self.nodes[i]
        return json.dumps(node | ({"clock_ms": now_ms() + self.skew_ms.get(i, 0)} if "clock_ms" in node else {}))


def now_ms():
    return int(time.time() * 1000)


def certificate(seconds):
    until = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() + seconds))
    return Cluster().set([2], {"certificate_until": until, "certificate_name": 'a "b" \x1b[31m'}, optional=True)


def backup(intervals, trouble=""):
    last = {"every_ms": 3600000, "last_unix_ms": now_ms() - int(intervals * 3600000), "trouble": trouble}
    return Cluster().set([2], {"backup": last, "uptime_ms": DAY_S * 1000}, optional=True)


def backup_space(percent):
    sizes = {"backup.retention_bytes": percent << 30, "backup.capacity_bytes": 100 << 30}
    return backup(0).set([2], sizes, optional=True)


def headroom(percent, sites="AAA"):
    """Of the state, on the last member."""
    return Cluster(sites).set([len(sites)], {"disk_headroom_bytes": percent * 100 << 20, "store.free_bytes": 1 << 30,
                                             "store.file_bytes": (10000 << 20) + (1 << 30)})


def bound(i, name, used, limit):
    return Cluster().set([i], {f"bounds.{name}.used": used, f"bounds.{name}.limit": limit})


def tenant(used):
    return Cluster().set([1], {"fullest_limit": {"unit": "namespace-bytes", "used": used, "limit": 100}}, optional=True)


def disk(percent):
    return Cluster().set([2], {"disk_free_bytes": int(percent * (10 << 30))})


def corrupt(age_s):
    return Cluster().set([2], {"corruption.last_unix_ms": now_ms() - age_s * 1000})


def behind(sites, entries, lag_ms=100):
    return Cluster(sites).member(len(sites), match_index=50000 - entries, lag_ms=lag_ms)


def site_lag(ms):
    return Cluster("AAAb").member(4, lag_ms=ms).set([4], {"lag_ms": ms})


def failed_over(sites):
    return Cluster(sites).set(None, {"epoch": 2, "last_failover": {"site": "a"}})


def stranded(applied_epoch):
    """Node 3 has accepted a failover to epoch 3 that its site, active in epoch 2, never completed."""
    return failed_over("AAA").set([3], {"failover_incomplete": True, "term": 2 << 44, "epoch": applied_epoch})


def restored_twice(cluster):
    cluster.nodes[2] = cluster.nodes[1] | {"cluster_id": "f" * 32}
    return cluster


def without_node_4(cluster):
    cluster.nodes[4]["members"] = list(cluster.listed)
    cluster.listed.pop()
    return cluster


# The findings that each cluster must have: NAME, or NAME:LEVEL if that is not the level of the rule. A text after
# the cluster must be in the line of vxc check.
CASES = [
    ("", Cluster()),
    ("", Cluster().only("node_id", "role", "primary_id", "members", "commit_index", "disk_total_bytes")),
    ("split_brain", Cluster().set([3], {"cluster_id": "f" * 32})),
    ("split_brain disk_low", restored_twice(Cluster("A").set([1], {"disk_free_bytes": 0})), "; member 1: low disk"),
    ("cluster_conflict", Cluster().set([2], {"cluster_conflicts": 1, "cluster_conflict": "a | b"}), "(a / b)"),
    ("no_primary", Cluster().set(None, {"role": "candidate", "primary_id": 0})),
    ("no_primary member_lost", Cluster().set(None, {"role": "backup", "primary_id": 0}).lose(1, 2), "members 1, 2: "),
    ("member_lost quorum_at_risk", Cluster().lose(3)),
    ("member_lost", Cluster("AAAa").lose(4)),
    ("member_not_polled", Cluster().mute(1)),
    ("member_behind", behind("AAA", T["BEHIND_ENTRIES"] + 1)),
    ("member_behind", behind("AAA", 1, T["SITE_LAG_MS"] + 1)),
    ("", behind("AAA", T["BEHIND_ENTRIES"])),
    ("", behind("AAAa", 40000)),
    ("voters_missing", Cluster("AAAa").set(None, {"topology.voters": 5}), "promote standby 4 (vxc member promote 4)"),
    ("voters_missing", Cluster("AAAba").set(None, {"topology.voters": 5, "topology.sites": [{"name": "a"}]}),
     "add members in site a, or promote standby 5 "),
    ("voters_surplus", Cluster("AAAA").set(None, {"topology.voters": 3, "expected_voters": 3})),
    ("voters_even", Cluster("AAAA")),
    ("expect_differs", Cluster().set([1, 2], {"expected_voters": 3}).set([3], {"expected_voters": 5})),
    ("states_differ", Cluster().set(None, {"checkpoint_index": 9}).set([2], {"checkpoint_digest": "f" * 16})),
    ("versions_differ", Cluster().set([2], {"version": "9.9.9"})),
    ("clock_skew", Cluster().skew(2, T["SKEW_MS"] + 30000)),
    ("clock_drift", Cluster().skew(2, T["SKEW_NOTICE_MS"] + 30000)),
    ("epoch_removed", without_node_4(failed_over("AAAb")).set([4], {"epoch": 1})),
    ("epoch_behind", failed_over("AAA").set([3], {"epoch": 1})),
    ("sites_diverged", failed_over("AAA").set([3], {"last_failover": {"site": "b"}})),
    ("sites_diverged", failed_over("AAA").set(None, {"term": 1 << 44}).set([3], {"term": 1 << 44 | 1 << 43}), "parts"),
    ("", failed_over("AAA").set(None, {"term": 1 << 44 | 2}).set([3], {"term": 1 << 44 | 1})),
    ("failover_incomplete", Cluster("AAAb").set([4], {"failover_incomplete": True})),
    ("failover_incomplete", stranded(2), "cannot follow"),
    ("failover_incomplete", stranded(1), "cannot follow"),
    ("epoch_behind", stranded(1).set([3], {"term": 1 << 44})),
    ("site_lagging", site_lag(T["SITE_LAG_MS"] + 1)),
    ("site_lagging", site_lag(None), "is unknown"),
    ("site_members_unused", failed_over("Aaa")),
    ("voters_in_two_sites", Cluster("AAAB")),
    ("primary_unknown:warning", Cluster().set([2], {"primary_id": 0})),
    ("repairing:warning", Cluster().set([2], {"role": "repairing"})),
    ("apply_backlog", Cluster().set([1], {"applied_index": 49999 - T["BEHIND_ENTRIES"]})),
    ("writes_rejected", Cluster().set([1], {"write_rejection": "no space: the disks of too many members are full"})),
    ("impaired", Cluster().set([2], {"impaired_ms": T["IMPAIRED_MS"], "impairment_cause": "it has a backlog"})),
    ("memory_short", Cluster().set([1], {"paging_ms": T["PAGING_MS"]}), "exceeds memory"),
    ("", Cluster().set([1], {"paging_ms": T["PAGING_MS"] - 1})),
    ("memory_short", Cluster().set([2], {"paging_ms": 1, "impaired_ms": T["IMPAIRED_MS"]}), "degraded"),
    ("writes_delayed memory_short", Cluster().set([1], {"paging_ms": 1, "write_delay_ms": T["WRITE_DELAY_MS"]})),
    ("writes_delayed", Cluster().set([1], {"write_delay_ms": T["WRITE_DELAY_MS"]})),
    ("bound_reached", bound(1, "quota", (1 << 20) - T["WRITE_BYTES"] + 1, 1 << 20)),
    ("bound_reached", bound(1, "sessions", 100, 100)),
    ("bound_reached:warning", bound(2, "connections", 100, 100)),
    ("bound_near", bound(2, "connections", T["BOUND_PERCENT"] + 1, 100)),
    ("", bound(2, "connections", T["BOUND_PERCENT"], 100)),
    ("", bound(2, "connections", 2, 90)),
    ("tenant_limit", tenant(T["TENANT_PERCENT"] + 1)),
    ("", tenant(T["TENANT_PERCENT"])),
    ("disk_full", Cluster().set([1], {"no_space": True})),
    ("disk_full:warning", Cluster().set([2], {"no_space": True})),
    ("disk_was_full", Cluster().set([2], {"trouble": "no space"})),
    ("disk_low", disk(T["DISK_FREE_PERCENT"] - 0.5)),
    ("", disk(T["DISK_FREE_PERCENT"])),
    ("disk_slow", Cluster().set([1], {"flush_slow_ms": 1, "trouble": "state file hangs for 12 s"}), "hangs for 12 s"),
    ("state_pinned", Cluster().set([2], {"store.pinned_bytes": T["PINNED_BYTES"] + 1})),
    ("corruption", corrupt(T["CORRUPTION_S"] - 3600)),
    ("", corrupt(T["CORRUPTION_S"] + 1)),
    ("backup_failed", backup(0, "read-only " + "\u00e9" * 400)),
    ("backup_overdue", backup(T["BACKUP_INTERVALS"] + 0.1)),
    ("", backup(T["BACKUP_INTERVALS"] - 0.5)),
    ("backup_space", backup_space(T["BACKUP_SPACE_PERCENT"] + 1)),
    ("", backup_space(T["BACKUP_SPACE_PERCENT"] - 1)),
    ("replacement_blocked", headroom(T["TRANSFER_PERCENT"] - 1)),
    ("", headroom(T["TRANSFER_PERCENT"])),
    ("", headroom(0, "AAAa")),
    ("", headroom(0, "A")),
    ("certificate_expired", certificate(-1)),
    ("certificate_urgent", certificate(T["CERTIFICATE_CRITICAL_DAYS"] * DAY_S - 1)),
    ("certificate_expiring", certificate(T["CERTIFICATE_DAYS"] * DAY_S - 1)),
    ("", certificate(T["CERTIFICATE_DAYS"] * DAY_S + 3600)),
    ("format_held", Cluster().set([2], {"state_format_held": 7})),
    ("majority_awaited", Cluster().set([1], {"awaits_majority": True})),
    ("discovery_outdated", Cluster().set([2], {"discover_misses_cluster": True})),
]

# The comparisons in each alert, from the thresholds of the table. None: the alert uses rates or scrape results.
ALERTS = {
    "Down": None, "NodeDown": None, "NodeHangs": None, "Elections": None, "FlushesSlow": None, "WritesSlow": None,
    "LoopSlow": None, "NoPrimary": [], "SplitBrain": [], "Conflict": [], "MemberSilent": [], "NoVoterToLose": [],
    "VotersMissing": [], "FailoverIncomplete": [], "EpochsDiffer": [], "SwitchoverIncomplete": [], "DiskFull": [],
    "DiskHangs": [], "BackupFails": [], "VersionsDiffer": [],
    "MemberBehind": [f"> {T['BEHIND_ENTRIES']}", f"<= {T['SITE_LAG_MS'] // 1000}", f"> {T['SITE_LAG_MS'] // 1000}"],
    "SiteLag": [f"> {T['SITE_LAG_MS'] // 1000}", f"> bool {T['SITE_LAG_MS'] // 1000}", ">= 0.5"],
    "DiskFillsUp": [f"< {T['DISK_FREE_PERCENT'] / 100}"],
    "BoundNearlyTaken": [f"> {T['BOUND_PERCENT'] / 100}"],
    "TenantNearLimit": [f"> {T['TENANT_PERCENT'] / 100}"],
    "Corruption": [f"< {T['CORRUPTION_S']}"],
    "MemoryShort": [f">= {T['PAGING_MS'] // 1000}"],
    "StatePinned": [f"> {T['PINNED_BYTES']}"],
    "CertificateEnds": [f"< {T['CERTIFICATE_DAYS']} * 86400"],
    "CertificateNearEnd": [f"< {T['CERTIFICATE_CRITICAL_DAYS']} * 86400"],
    "BackupOld": [f"> {T['BACKUP_INTERVALS']}"],
}


def relay(client, status):
    """Responds to status requests, and has no member list, so that vxc polls only its endpoints."""
    with contextlib.suppress(OSError), client, socket.create_connection(("127.0.0.1", PORT)) as node:
        buffers = {client: b"", node: b""}
        while True:
            for source in select.select([client, node], [], [])[0]:
                if not (data := source.recv(1 << 16)):
                    return
                buffers[source] += data
                while len(data := buffers[source]) >= 16:
                    if len(data) < (size := struct.unpack_from("<I", data, 4)[0]):
                        break
                    frame, buffers[source] = data[:size], data[size:]
                    kind = wire.NAMES[struct.unpack_from("<H", frame, 10)[0]] if source is client else None
                    if kind == "status":
                        reply, body = "value_reply", {"value": status()}
                    elif kind == "member_list":
                        reply, body = "error_reply", {"code": UNSUPPORTED}
                    else:
                        (node if source is client else client).sendall(frame)
                        continue
                    client.sendall(wire.frame(wire.KINDS[reply], wire.payload(reply, **body), wire.RESPONSE,
                                              wire.frame_id(frame)))


def serve(listener, status):
    with contextlib.suppress(OSError):
        while True:
            threading.Thread(target=relay, args=(listener.accept()[0], status), daemon=True).start()


def levels(findings, field="level"):
    return {f["name"]: f[field] for f in findings if "name" in f}


def expect(consumer, actual, expected):
    assert actual == expected, f"{consumer}: {actual} instead of {expected}"


def check_commands(vxc, expected, text):
    worst = max((["notice", "warning", "critical"].index(level) for level in expected.values()), default=0)
    code, out, _ = vxc("check", "-o", "json")
    report = json.loads(out)
    findings = report["findings"] + report["notices"]
    expect("check", (code, levels(findings)), (worst, expected))
    for f in findings:
        assert f["why"] and f["advice"] and f["command"] and "\x1b" not in f["why"], f
    code, out, _ = vxc("check")
    assert code == worst and out.count("\n") == 1 and out.count("|") <= 1 and text in out, out
    if worst > 0:
        excluded = [word for name in expected for word in ("--exclude", RULES[name]["check"])]
        expect("check --exclude", vxc("check", *excluded)[0], 0)

    code, out, _ = vxc("doctor", "-o", "json", "--data", "/proc")  # where it cannot measure fsync, which takes time
    report = json.loads(out)
    expect("doctor", (code, levels(report["findings"], "weight")), (1 if report["findings"] else 0, expected))
    assert "memory_short" not in expected or all(one["check"] != "memory" for one in report["well"]), report

    status = 6 if any(RULES[name]["split"] for name in expected) else 3 if "no_primary" in expected else 0
    code, out, _ = vxc("status", "-o", "json")
    expect("status", (code, levels(json.loads(out)["findings"])), (status, expected))
    assert worst > 0 or not any(m["trouble"] for m in json.loads(out)["members"]), out
    expect("status warnings", vxc("status", "-o", "table")[2].count("vxc: warning: "), len(findings))

    code, out, _ = vxc("top", "--once", "--every", "100ms", "-o", "json")
    expect("top", (code, levels(json.loads(out)["findings"])), (3 if "no_primary" in expected else 0, expected))
    out = vxc("top", "--once", "--every", "100ms", "-o", "table")[1]
    # Numbers, and the order of the nodes that a cause lists, can change between two polls.
    assert all(re.sub(r"\d+", "", f["why"].partition(":")[0]) in re.sub(r"\d+", "", out) for f in findings), out


def check_case(names, cluster, text=""):
    expected = {name: level or RULES[name]["level"] for name, _, level in (n.partition(":") for n in names.split())}
    page = json.loads(run("findings_page", *(cluster.status(i) if n else "-" for i, n in cluster.nodes.items()))[1])
    expect("web UI", levels(page["findings"]), expected)
    assert all(f["title"] for f in page["findings"]), page
    unready = {RULES[name]["check"] for name in expected if RULES[name]["readiness"] or name == "no_primary"}
    expect("/readyz", {c["name"] for node in page["readiness"] for c in node["checks"] if not c["ok"]}, unready)

    with contextlib.ExitStack() as stack:
        endpoints = []
        for i in (i for i, node in cluster.nodes.items() if node):
            listener = stack.enter_context(socket.create_server(("127.0.0.1", 0)))
            stack.callback(listener.shutdown, socket.SHUT_RDWR)
            threading.Thread(target=serve, args=(listener, lambda i=i: cluster.status(i)), daemon=True).start()
            endpoints.append(f"127.0.0.1:{listener.getsockname()[1]}")
        check_commands(lambda *words: run("vxc", "-e", ",".join(endpoints), *words), expected, text)
        codes = {run("vxc", "-e", endpoint, "check", "ready")[0] for endpoint in endpoints}
        expect("check ready", max(codes), 2 if unready else 0)


def check_patiently(*case):
    """The commands give a node 2 s to respond, which a busy machine can exceed."""
    for _ in range(2):
        with contextlib.suppress(AssertionError, ValueError):
            return check_case(*case)
    return check_case(*case)


def check_table():
    expect("names", len(RULES), len(TABLE["rules"]))
    expect("rules with a case", {n.partition(":")[0] for case in CASES for n in case[0].split()}, set(RULES))
    expect("checks", {rule["check"] for rule in RULES.values()}, set(TABLE["checks"]))
    expect("readiness checks", {rule["check"] for rule in RULES.values() if rule["readiness"]},
           {name for name, is_of_readiness in TABLE["checks"].items() if is_of_readiness})


def check_manual():
    rows = re.findall(r"(?m)^\| `(\w+)` \| `(\w+)` \| (\w+\*?) \|", (ROOT / "docs/operators/monitoring.md").read_text())
    expect("docs/operators/monitoring.md",
           set(rows) ^ {(n, r["check"], r["level"] + "*" * r["on_primary"]) for n, r in RULES.items()}, set())


def check_alerts():
    text = (ROOT / "tools/packaging/monitoring/alerts.yml").read_text()
    alerts = dict(re.findall(r"alert: VertxCluster(\w+)\s+expr:(.*?)\n\s+(?:for|labels):", text, re.S))
    expect("alerts", set(alerts), set(ALERTS))
    for name, expression in alerts.items():
        found = set(re.findall(r"[<>]=? (?:bool )?\d[\d.e]*(?: \* \d+)?", expression)) - {"> 0", "> 1"}
        if ALERTS[name] is not None:
            expect(name, found, set(ALERTS[name]))


def main():
    failures = 0
    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        jobs = [("every rule has a case and a check", pool.submit(check_table)),
                ("the manual lists the table", pool.submit(check_manual)),
                ("the alerts use the thresholds of the table", pool.submit(check_alerts))]
        jobs += [(f"case {i}: {case[0] or 'no finding'}", pool.submit(check_patiently, *case))
                 for i, case in enumerate(CASES)]
        for name, job in jobs:
            error = job.exception()
            print(f"not ok {name}\n#   {error!r}" if error else f"ok {name}", flush=True)
            failures += error is not None
    return failures != 0


sys.exit(main())
