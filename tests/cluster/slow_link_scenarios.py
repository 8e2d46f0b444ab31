"""A standby site that catches up over a link so slow that a single message takes seconds."""
import os
import re
from typing import Any

from cluster import eventually
from scenarios import scenario
from site_steps import code_of
from wan_scenarios import DELAY_MS, write_mib

KBIT = 1000
# The size of the snapshot. Each MiB takes 8 s, and the transfer must end within the hang timeout.
TRANSFER_KIB = int(os.environ.get("CLUSTER_SLOW_LINK_KIB", "1200"))


def put(t: Any, key: str, size: int) -> None:
    value = t.random.randbytes(size)
    eventually(lambda: code_of(t.cluster.ask(t.cluster.primary(), "map_put", map="bulk", key=key, value=value)) == 0,
               "the active site accepts a write")


@scenario(5, "wan", sites={"a": 3, "b": 2}, disk_mib=512,
          node_options=["--log-retention", "0", "--election-timeout", "2000"])
def remote_slow_snapshot(t: Any) -> None:
    """A snapshot crosses a 1 Mbit/s link once for the whole site, with no repeated request and no reconnect."""
    cluster, remote = t.cluster, t.cluster.sites["b"]
    for node in remote:
        node.kill()
    stored = cluster.own_status(cluster.primary())["last_index"]
    write_mib(t, 128)
    for number in range(4):
        put(t, str(number), TRANSFER_KIB * 256)
    primary = cluster.primary()
    eventually(lambda: cluster.own_status(primary)["log_first_index"] > stored + 1, "the log is compacted")
    cluster.link("a", "b", delay_ms=DELAY_MS, kbit=KBIT)
    logged = len(primary.log_text())
    began = t.now()
    for node in remote:
        node.start()
    eventually(lambda: all("image_installed" in node.log_text() for node in remote), "site b installs a snapshot")
    t.measure("snapshot_s", t.now() - began)
    fetched = [line for node in remote for line in re.findall(r"image_fetched .*", node.log_text())]
    over_wan = [line for line in fetched if re.search(r"peer=[123] ", line)]
    t.check("one snapshot crosses the link", len(over_wan) == 1, str(fetched))
    t.check("no piece is requested twice", " again=0 " in over_wan[0])
    closed = re.findall(r"peer disconnected .*", primary.log_text()[logged:])
    t.check("no connection is closed", not closed, str(closed))
    cluster.link("a", "b")
