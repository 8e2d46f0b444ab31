"""Tests the charts, and that docs/reference/performance.md and its charts match published.json."""
import os
import shutil
import sys
import tempfile
import unittest
import xml.etree.ElementTree as ElementTree
from collections import defaultdict
from pathlib import Path

sys.dont_write_bytecode = True
import page  # noqa: E402
import pictures  # noqa: E402
import published  # noqa: E402
import sections  # noqa: E402
import site_lag  # noqa: E402
from bar_chart import Bar, Group, draw  # noqa: E402
from sections import vertx  # noqa: E402
from tenants import Record  # noqa: E402

DOCS = os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../docs")
SVG = "{http://www.w3.org/2000/svg}"


class BarChart(unittest.TestCase):
    def test_names_with_markup_stay_text(self) -> None:
        name = '</text><script>&amp;"'
        root = ElementTree.fromstring(draw(name, name, [Group(name, [Bar(name, 1, name)])]))
        self.assertEqual([text.text for text in root.iter(SVG + "text")], [name] * 5)
        self.assertEqual(list(root.iter(SVG + "script")), [])

    def test_a_bar_is_as_long_as_its_value_says(self) -> None:
        groups = [Group("a", [Bar("x", 400, "400", ours=True), Bar("y", 100, "100")]), Group("b", [Bar("z", 0, "0")])]
        root = ElementTree.fromstring(draw("title", "unit", groups))
        longest, quarter, nothing = [float(bar.attrib["width"]) for bar in root.iter(SVG + "rect")
                                     if "bar" in bar.attrib["class"]]
        self.assertAlmostEqual(longest, 4 * quarter, delta=0.05)
        self.assertEqual(nothing, 0)

    def test_no_values_give_no_picture(self) -> None:
        self.assertEqual(draw("title", "unit", [Group("a", [])]), "")


class Availability(unittest.TestCase):
    def test_late_and_missing_responses_are_failures_and_end_no_pause(self) -> None:
        text = "ready 10s\nok 0 10s\nok 1 17s\ndoubt 3 18s\ndoubt 3 19s\nok 8 19s\nok 9 1"
        record = Record(text.replace("s", "000000000"), rate=1)
        self.assertEqual((record.longest_pause(10, 20), record.failures(10, 20), record.doubts), (9, 8, 1))
        self.assertEqual(record.longest_pause(10, 30), 11)
        self.assertEqual(record.goodput(10, 20), 0.2)
        self.assertEqual((record.longest_wait(18, 19), record.longest_wait(10, 12)), (1, 5))

    def test_recovery_ends_after_the_last_late_or_failed_request(self) -> None:
        text = "ready 10s\nok 1 11s\nok 2 14s\nok 3 13s\nok 4 14s\n"
        record = Record(text.replace("s", "000000000"), rate=1)
        self.assertEqual([record.recovery(*span, 0.5) for span in ((10, 12), (10, 15), (13, 15), (10, 17))],
                         [1, 3, 0, 7])


def _raw_results() -> dict[str, dict]:
    """Made-up results in the shape that each published section's measure() returns, with all peers."""
    run: dict = dict.fromkeys(["ops_per_second", "operations", "rate", "p50_us", "p99_us", "cpu_s", "seconds",
                               "value_size", "anonymous_bytes", "floor_p50_us", "floor_p99_us"], 2.0)
    run["per_second"] = [2]
    pair = dict.fromkeys(["ours", "plaintext", "valkey"], [run])
    steady = {"lag": dict.fromkeys(sections.sites.LAGS, [2]), "paced": run, "unthrottled": run}
    jars = dict.fromkeys([name + "-1.0.jar" for name in vertx.VERSIONED_JARS], 1)
    manager: dict = {kind: [defaultdict(lambda: 2.0)]
                     for kind in ["formed", "loaded", "killed", vertx.C_PUT, *vertx.LOADS]}
    outcomes = {"total": 2, "failures": {"lost": 1}, "p99_ms": 1.0, "max_ms": 1.0}
    restart: dict = {"restarts": 3, "seconds": 1.0, **dict.fromkeys(["send", "request", "publish", "web"], outcomes)}
    timed: dict = dict.fromkeys(["floor_s", "save_s", "loaded_save_s", "restore_s"], [1.0])
    limited = dict.fromkeys(["file_mib", "ratio", "seconds", "kib", "elections", "doubts", "gets", "puts", "rate",
                             "get_wait_s", "put_wait_s", "sender_mb", "receiver_mb", "again_percent"], 1)
    return {
        "machine": {"cpu": "", "cores": 2, "memory_bytes": 1, "flushes": {"fdatasync 4096": [1.0]}, "system": "",
                    "kernel": "", "filesystem": "", "valkey": ""},
        "availability": {f"{name} {system}": {"pause_s": 1.0, "failed": 0, "doubts": 0}
                         for name, row in sections.availability.ROWS.items() for system in ("ours", *row.peers)},
        "recovery": {f"{name} {system}": result | {"observed_s": 20} for system in ("ours", "etcd")
                     for name, result in (("pause", {"recovery_s": 1.0, "failed": 0}),
                                          ("overload-handover", {"pause_s": 20, "peak": 1, "before_percent": 0}))},
        "large_state": {f"{row} {system}": result for row in ["fill-2", "fill-10", *sections.large_state.ROWS]
                        for system, result in (("ours", limited), ("etcd", {"outage": "OOM-killed"}))},
        "throughput": {row.name: pair for row in sections.throughput.ROWS},
        "latency": dict.fromkeys([*sections.latency.SECONDS, sections.latency.NEW_LOG], pair),
        "values": {"%d KiB" % (size >> 10): pair for size, _ in sections.values.SIZES},
        "tls": {row.name: pair for row in sections.tls.ROWS},
        "scale": {"sizes": [{"keys": keys, "put": run, "get": run, "memory": 1, "cached": 1, "file_bytes": 1}
                            for keys in sections.scale.KEYS],
                  "compared": {"put": pair, "get": pair},
                  "restarts": {"scan_ms": 1.0, "killed_s": 1.0, "stopped_s": 1.0, "uncached": run}},
        "capacity": {"sessions": {"count": 1, "loop_percent": 1.0, "memory_bytes": 1.0},
                     **{"50 x %d" % pipeline: {"loop_us": 1.0, "cpu_us": 1.0, "written_bytes": 1.0}
                        for pipeline in sections.capacity.PIPELINES}},
        "idle": dict.fromkeys(sections.idle.SETUPS, {"directory_mib": 1.0, "written_mb_per_hour": 1.0,
                                                     "cpu_percent": 1.0, "connections_per_minute": 1.0}),
        "readiness": {"fresh_s": [1.0], "stopped_s": [1.0], "killed_s": [1.0]},
        "snapshot": {"before": [run], "during": [run], "state_bytes": 1, "file_bytes": 1, "image_bytes": 1,
                     "save_s": [1.0]},
        "backup": dict.fromkeys(["ours", "etcd"], defaultdict(lambda: 2.0, timed)),
        "cluster": {"versions": {"etcd": "1", "ZooKeeper": "1"}, "new_log": [run],
                    "rows": [{"op": op, "connections": connections, "pipeline": pipeline,
                              "runs": dict.fromkeys(page.SYSTEMS, [run])}
                             for op in ("put", "get") for connections, pipeline in sections.cluster.LOADS]},
        "failover": {"gaps_ms": [1.0], "writes": 1, "failed": 0},
        "crowd": {"clear": [{"waits_s": [1.0]}], "tls": [{"waits_s": [1.0], "handshake_ms": 1.0}]},
        "catch_up": {**dict.fromkeys(sections.catch_up.PHASES, [run]), "state_bytes": 1, "seconds": 1.0,
                     "replacing_seconds": 1.0},
        "sites": {"local": [steady], "remote": [steady], "switchover": [defaultdict(lambda: 2.0)],
                  **dict.fromkeys(sections.sites.OUTAGE_SECONDS, [{"command_s": 1.0, "write_s": 2.0}])},
        "vertx": {"core": "vertx-core-1.0.jar", "near_cache": [run],
                  "managers": dict.fromkeys(page.MANAGERS, manager | {"jar_bytes": jars})},
        "traffic": {"steady": dict.fromkeys(page.TRAFFIC, defaultdict(lambda: [run | {"failed": 0}])),
                    "restarts": dict.fromkeys(page.RESTARTED, [restart]),
                    "costs": dict.fromkeys(sections.traffic.COSTS, [defaultdict(lambda: 2.0)])},
        "web_sessions": dict.fromkeys(sections.web_sessions.HEADS, [
            dict.fromkeys(sections.web_sessions.ROWS | sections.web_sessions.DIAGNOSTICS, 1.0)]),
        "growth": {"runs": defaultdict(lambda: [{"seconds": 1.0, "cpu_s": 1.0, "event_bytes": 1, "failures": {}}]),
                   "sizes": sections.growth.FULL},
        "portable": {"jar_mb": 1.0, "cpu_ratios": dict.fromkeys(sections.portable.OPERATIONS, [1.0]),
                     "starts": dict.fromkeys(sections.portable.STARTS, [{"cpu_s": 1, "ready_s": 1, "idle_mb": 1}]),
                     "clustered_s": dict.fromkeys(["portable", "Hazelcast", "Hazelcast without multicast"], [1.0]),
                     "tests_ms": dict.fromkeys(["one node", "three nodes"], [2.0, 1.0])},
    }


class Page(unittest.TestCase):
    def setUp(self) -> None:
        self.directory = Path(tempfile.mkdtemp())
        self.addCleanup(shutil.rmtree, self.directory)

    def test_the_page_and_its_charts_are_current(self) -> None:
        """If this fails, run `tests/bench/run --render`."""
        data = published.load()
        page.write(str(self.directory), data)
        for name in [page.PAGE, *("pictures/" + chart for chart in pictures.charts(data))]:
            self.assertEqual((self.directory / name).read_bytes(), Path(DOCS, name).read_bytes(), name)

    def test_a_full_run_replaces_every_figure(self) -> None:
        raw, data, before = _raw_results(), published.load(), published.load()
        for section in sections.ALL:
            result = {"raw": raw.get(section.NAME), "commit": "abcdef0", "date": "2000-01-01"}
            published.update(data, section, result, set(sections.PEERS))
        published.save(data, self.directory / "published.json")
        data = published.load(self.directory / "published.json")
        self.assertEqual(set(data), set(page.SOURCES))
        for name, rows in data.items():
            self.assertEqual(rows["commit"], "abcdef0", name)
            self.assertGreaterEqual(set(rows), set(before.get(name, rows)), name)
        page.write(str(self.directory), data)
        self.assertIn("\n## Two sites\n", (self.directory / page.PAGE).read_text(encoding="utf-8"))

    def test_only_the_heading_of_an_unpublished_section_is_omitted(self) -> None:
        def headings(data: published.Data) -> set[str]:
            page.write(str(self.directory), data)
            lines = (self.directory / page.PAGE).read_text(encoding="utf-8").splitlines()
            return {line for line in lines if line.startswith("#")}
        data = published.load()
        before = headings(data)
        del data["values"]
        self.assertEqual(before - headings(data), {"### Large values"})

    def test_a_section_is_not_published_without_its_peers(self) -> None:
        data = published.load()
        result = {"raw": _raw_results()["cluster"], "commit": "abcdef0", "date": "2000-01-01"}
        self.assertFalse(published.update(data, sections.cluster, result, {"etcd"}))
        self.assertEqual(data, published.load())


class ObservedLag(unittest.TestCase):
    def test_lag_is_the_time_since_the_primary_was_at_the_index(self) -> None:
        primary = [(0.0, 100), (1.0, 200), (2.0, 200), (3.0, 400)]
        site = [(0.0, 50), (1.0, 150), (2.5, 200), (3.0, 250), (3.5, 400)]
        self.assertEqual(site_lag.observed_ms(primary, site), [500, 500, 750, 0])


if __name__ == "__main__":
    unittest.main()
