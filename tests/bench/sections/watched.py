"""What it costs to look: Prometheus that scrapes each second, and a page that is open."""
import threading
import urllib.request

import figures
from programs import Vxcd, cpu_seconds, free_port

NAME, TITLE = "watched", "Monitoring overhead"
KEYS, VALUE_SIZE = 100_000, 64
LOAD = {"connections": 4, "pipeline": 1}  # clients that ask one by one: p99 is what they feel
OPERATIONS = [("put", "map-put"), ("get", "map-get")]
PAGE_SECONDS, LOAD_SECONDS = 10, 2


def _each_second(url, ended):
    while not ended.wait(1):
        with urllib.request.urlopen(url, timeout=10) as answer:
            answer.read()


def _beside(url, work):
    """The result of `work`, while `url` is read each second; None reads nothing."""
    if url is None:
        return work()
    ended = threading.Event()
    reader = threading.Thread(target=_each_second, args=(url, ended))
    reader.start()
    try:
        return work()
    finally:
        ended.set()
        reader.join()


def _core_percent(node, seconds):
    """Of one core, while nobody else asks anything."""
    begun = cpu_seconds(node.pid)
    threading.Event().wait(seconds)
    return 100 * (cpu_seconds(node.pid) - begun) / seconds


def measure(ctx):
    admin = "127.0.0.1:%d" % free_port()
    node = Vxcd(ctx, "ours", options=("--port", "0", "--admin", admin))
    scrape, page = "http://%s/metrics" % admin, "http://%s/v1/page" % admin
    node.fill(ctx.keys(KEYS), VALUE_SIZE)
    ctx.step("CPU use with and without the web UI")
    raw = {"idle": _core_percent(node, ctx.seconds(PAGE_SECONDS)),
           "open": _beside(page, lambda: _core_percent(node, ctx.seconds(PAGE_SECONDS))), "p99_us": {}}
    for name, op in OPERATIONS:
        raw["p99_us"][name] = {"alone": [], "scraped": []}
        for run in range(2 * ctx.runs):
            ctx.step("one %s at a time per client, scraped and not, run %d of %d" % (name, run + 1, 2 * ctx.runs))
            for way, url in (("alone", None), ("scraped", scrape)):
                result = _beside(url, lambda op=op: node.bench(op, seconds=ctx.seconds(LOAD_SECONDS),
                                                               keys=ctx.keys(KEYS), value_size=VALUE_SIZE, **LOAD))
                raw["p99_us"][name][way].append(result["p99_us"])
    node.remove()
    return raw


def targets(raw):
    return [figures.less_than("CPU use of an open web UI, share of one core", raw["open"] - raw["idle"], 0.5, "%"),
            *(figures.at_most("p99 of a %s with /metrics scraped every second, relative to no scraping" % name,
                              figures.median(ways["scraped"]) / figures.median(ways["alone"]), 1.05, "times")
              for name, ways in raw["p99_us"].items())]


def render(raw):
    return figures.table(
        ["p99 µs, 4 clients, one request each", "not scraped", "`/metrics` scraped every second"],
        [[name, figures.spread(ways["alone"]), figures.spread(ways["scraped"])]
         for name, ways in raw["p99_us"].items()]) + (
        "\n\nAn idle node uses %s %% of a core, and %s %% with the web UI open."
        % (figures.digits(raw["idle"]), figures.digits(raw["open"])))
