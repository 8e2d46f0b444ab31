"""The charts of docs/reference/performance.md, drawn from the same published figures as its tables."""
import figures
from bar_chart import Bar, Group, draw
from published import Data


def _bar(name: str, value: float, places: int = 0) -> Bar:
    return Bar("vertx-cluster" if name == "ours" else name, value, figures.digits(value, places), name == "ours")


def charts(data: Data) -> dict[str, str]:
    """Returns the SVG text for each file name."""
    one, three, killed = data["throughput"], data["cluster"], data["vertx"]["killed requests_s"]
    return {
        "one-node.svg": draw(
            "One node compared with Valkey", "operations per second, 800 in flight",
            [Group(title, [_bar("ours", one[row]["rate"]), _bar("Valkey", one[row]["valkey_rate"])])
             for title, row in (("durable puts", "map-put, 50 x 16"), ("gets", "map-get, 50 x 16"))]),
        "three-nodes.svg": draw(
            "Three-node write throughput", "durable puts per second",
            [Group("%d requests in flight" % count,
                   [_bar(name, three["put %d %s" % (count, name)]["rate"]) for name in ("ours", "etcd", "ZooKeeper")])
             for count in (16, 256)]),
        "killed.svg": draw(
            "Time to detect a killed Vert.x node", "seconds; lower is better",
            [Group("", [_bar(name, seconds, 2) for name, seconds in killed.items() if name != "ours, one vxcd"])]),
    }
