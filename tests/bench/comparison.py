"""The figures of vxcd and Valkey under the same loads, for the report and for published.json."""
from collections.abc import Callable

import figures
import turns

Figure = Callable[[list[turns.Run]], float]


def _cells(runs: turns.Runs, figure: Figure, places: int) -> list[str]:
    """Our figure, Valkey's, and the ratio."""
    ours = figure(runs["ours"])
    if not runs["valkey"]:
        return [figures.digits(ours, places), "–", "–"]
    valkey = figure(runs["valkey"])
    return [figures.digits(ours, places), figures.digits(valkey, places), figures.digits(ours / valkey)]


def table(rows: dict[str, turns.Runs], rate: Figure = turns.median) -> str:
    def spread(runs: list[turns.Run]) -> str:
        rates = [run["ops_per_second"] for run in runs]
        return "%s … %s" % (figures.count(min(rates)), figures.count(max(rates))) if rates else "–"

    main = figures.table(
        ["operation, connections x in flight", "per second", "Valkey", "ratio", "server CPU µs", "Valkey", "ratio",
         "p99 µs", "Valkey", "ratio"],
        [[name, *_cells(runs, rate, 0), *_cells(runs, turns.cpu_us, 2),
          *_cells(runs, lambda each: turns.median(each, "p99_us"), 0)] for name, runs in rows.items()])
    details = figures.table(
        ["", "range per second", "Valkey", "load generator CPU µs", "Valkey", "seconds until idle", "Valkey"],
        [[name, spread(runs["ours"]), spread(runs["valkey"]),
          *_cells(runs, lambda each: turns.cpu_us(each, "client_cpu_s"), 2)[:2],
          *_cells(runs, lambda each: turns.median(each, "background_s"), 1)[:2]] for name, runs in rows.items()])
    return main + "\n\n" + details


def summary(runs: turns.Runs, rate: Figure = turns.median) -> dict[str, float]:
    """A row of published.json with the figures of both servers."""
    return {prefix + column: value for prefix, each in (("", runs["ours"]), ("valkey_", runs["valkey"]))
            for column, value in (("rate", rate(each)), ("cpu_us", turns.cpu_us(each)),
                                  ("p50_us", turns.median(each, "p50_us")), ("p99_us", turns.median(each, "p99_us")))}
