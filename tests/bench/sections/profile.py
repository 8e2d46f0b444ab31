"""Where the time of vxcd goes: perf, by layer and by function."""
import os
import re
import shutil
import subprocess

import figures
from programs import BenchError, Vxcd, output_of, spawn

NAME, TITLE = "profile", "CPU profile"
LOADS = [("map-put, 50 x 16", "map-put", 16), ("map-get, 50 x 256", "map-get", 256)]
KEYS, CONNECTIONS, VALUE_SIZE, SECONDS, TOP = 1_000_000, 50, 64, 6, 12
KERNEL = "kernel"
NO_SOURCE = "no debug information (libraft, PLT stubs)"


def _layers(ctx) -> dict[str, str]:
    """Maps each function of vxcd to its layer; a static name that occurs in several layers maps to "several"."""
    found: dict[str, str] = {}
    symbols = output_of(["nm", "--defined-only", "--line-numbers", ctx.program("vxcd")])
    for symbol, source in re.findall(r"^[0-9a-f]+ [tT] (\S+)\t?(.*)$", symbols, re.M):
        name, layer = symbol.split(".")[0], _layer_of_source(source)
        if layer is not None:
            found[name] = layer if found.get(name, layer) == layer else "several"
    return found


def _layer_of_source(source: str) -> str | None:
    """The directory of one of our source files, or the name of a library whose header defines the function."""
    if header := re.match(r"/usr/include/(?:.*/)?(\w+)\.h:", source):
        return header[1]
    ours = re.match(r".*/(?:src/(\w+)|(storage|tools))/.*\.[ch]:", source)
    return ours[1] or ours[2] if ours else None


def _layer_of(layers, dso, symbol):
    if dso.startswith("["):
        return KERNEL
    if dso == "vxcd":
        return layers.get(symbol.split(".")[0], NO_SOURCE)
    return re.sub(r"(-[\d.]+)?\.so.*", "", dso)


def _profile(ctx, node, op, pipeline, layers):
    path = os.path.join(ctx.work, "perf.data")
    load = spawn(node.bench_command(op, connections=CONNECTIONS, pipeline=pipeline,
                                    seconds=ctx.seconds(SECONDS) + 1, keys=ctx.keys(KEYS), value_size=VALUE_SIZE),
                 stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    output_of(["perf", "record", "-q", "-F", "1999", "-p", str(node.pid), "-o", path, "--", "sleep",
               str(ctx.seconds(SECONDS))])
    if load.wait() != 0:
        raise BenchError("the load failed while perf was recording")
    text = output_of(["perf", "report", "-q", "-i", path, "--stdio", "-s", "dso,symbol", "-t", "|"])
    os.remove(path)
    shares = {}
    for line in text.splitlines():
        cells = [cell.strip() for cell in line.split("|")]
        if len(cells) >= 3 and cells[0].endswith("%"):
            kind, symbol = cells[2][:3], cells[2][4:]
            layer = KERNEL if kind == "[k]" else _layer_of(layers, cells[1], symbol)
            # A library without symbols shows addresses: together they are one function to us.
            place = (layer, "(no name)" if symbol.startswith("0x") else symbol)
            shares[place] = shares.get(place, 0) + float(cells[0][:-1])
    if not shares:
        raise BenchError("perf report has no samples")
    return sorted(([share, layer, symbol] for (layer, symbol), share in shares.items()), reverse=True)


def measure(ctx):
    if shutil.which("perf") is None:
        return {"missing": "perf is not installed (Debian: linux-perf)", "loads": []}
    layers, loads = _layers(ctx), []
    node = Vxcd(ctx, "ours")
    node.fill(ctx.keys(KEYS), VALUE_SIZE)
    for name, op, pipeline in LOADS:
        ctx.step("perf during " + name)
        try:
            rows = _profile(ctx, node, op, pipeline, layers)
        except BenchError as error:
            return {"missing": "perf does not work here: %s" % str(error)[:300], "loads": []}
        shares = {}
        for share, layer, _ in rows:
            shares[layer] = shares.get(layer, 0) + share
        loads.append({"name": name, "layers": shares, "top": rows[:TOP]})
        node.drain()
    node.remove()
    return {"loads": loads}


def targets(_raw):
    return []


def render(raw):
    if "missing" in raw:
        return "Not measured: %s." % raw["missing"]
    parts = []
    for load in raw["loads"]:
        shares = sorted(((share, layer) for layer, share in load["layers"].items()), reverse=True)
        parts.append("**%s.** Server CPU time by layer, all threads:\n\n" % load["name"]
                     + figures.table(["layer", "%"], [[layer, figures.digits(share, 1)]
                                                      for share, layer in shares if share >= 0.5])
                     + "\n\nTop functions:\n\n"
                     + figures.table(["function", "layer", "%"],
                                     [["`%s`" % symbol, layer, figures.digits(share, 1)]
                                      for share, layer, symbol in load["top"]]))
    return "\n\n".join(parts)
