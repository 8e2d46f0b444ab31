"""From ten thousand keys to fifty million: cost per message, and a minute of puts over ten million."""
import figures
from programs import Redis, Vxcd, anonymous_bytes, cpu_seconds

NAME, TITLE = "scale", "Number of keys"
PEERS = ["redis"]
KEYS = [10_000, 100_000, 1_000_000, 10_000_000, 50_000_000]
MANY = 10_000_000  # keys of the minute of puts, and of what is compared
REDIS_COUNT = 3_000_000  # operations
CONNECTIONS, PIPELINE, VALUE_SIZE, SECONDS = 50, 16, 64, 8


def _cost(ctx, node, op, keys):
    """Rate, and processor time of the server per message."""
    before = cpu_seconds(node.pid)
    result = node.bench(op, connections=CONNECTIONS, pipeline=PIPELINE, seconds=ctx.seconds(SECONDS), keys=keys,
                        value_size=VALUE_SIZE)
    node.drain()  # what LMDB has yet to write belongs to the cost
    cpu = cpu_seconds(node.pid) - before
    return {"rate": result["ops_per_second"], "p999_us": result["p999_us"],
            "cpu_us": cpu * 1e6 / result["operations"]}


def _beside(ctx, keys):
    """Redis with as many keys."""
    ctx.step("%s keys in Redis" % figures.count(keys))
    redis = Redis(ctx, "redis")
    redis.fill(keys, VALUE_SIZE)
    rates = {}
    for op, test in (("put", "set"), ("get", "get")):
        rates[op] = redis.bench(test, CONNECTIONS, PIPELINE, ctx.count(REDIS_COUNT), keys, VALUE_SIZE)["ops_per_second"]
        redis.settle()
    rates["memory"] = anonymous_bytes(redis.pid)
    redis.stop()
    return rates


def measure(ctx):
    sizes, minute, redis = [], None, None
    for keys in KEYS if not ctx.quick else KEYS[:2]:
        ctx.step("%s keys" % figures.count(keys))
        node = Vxcd(ctx, "ours")
        node.fill(keys, VALUE_SIZE)
        put = _cost(ctx, node, "map-put", keys)
        node.settle()
        sizes.append({"keys": keys, "put": put, "get": _cost(ctx, node, "map-get", keys),
                      "memory": anonymous_bytes(node.pid)})
        if keys == (KEYS[1] if ctx.quick else MANY):
            ctx.step("%d s of map-put on these keys" % ctx.seconds(60))
            result = node.bench("map-put", connections=CONNECTIONS, pipeline=PIPELINE, seconds=ctx.seconds(60),
                                keys=keys, value_size=VALUE_SIZE)
            minute = {"keys": keys, "per_second": result["per_second"], "stall_us": result["stall_us"]}
        node.remove()
        if minute and not redis and "redis" in ctx.peers:
            redis = _beside(ctx, keys)
    return {"sizes": sizes, "minute": minute, "redis": redis}


def _size(raw, keys):
    return next((size for size in raw["sizes"] if size["keys"] == keys), None)


def _flat(raw):
    """What ten million keys cost, against one million and redis."""
    many, fewer, redis = _size(raw, MANY), _size(raw, MANY // 10), raw["redis"]
    found = []
    for op in ("put", "get") if many else ():
        name = "map-%s, %s keys" % (op, figures.count(MANY))
        found.append(figures.at_least("%s: throughput relative to %s keys" % (name, figures.count(MANY // 10)),
                                      many[op]["rate"] / fewer[op]["rate"], 0.7, "times"))
        if redis:
            found.append(figures.at_least(name + ": throughput relative to Redis", many[op]["rate"] / redis[op], 1.5,
                                          "times"))
    if many:
        found.append(figures.at_most("map-put, %s keys: server CPU relative to %s keys"
                                     % (figures.count(MANY), figures.count(MANY // 10)),
                                     many["put"]["cpu_us"] / fewer["put"]["cpu_us"], 1.5, "times"))
    if many and redis:
        found.append(figures.at_most("%s keys: anonymous memory relative to Redis" % figures.count(MANY),
                                     many["memory"] / redis["memory"], 1, "times"))
    return found


def targets(raw):
    return [figures.at_most("%s of puts over %s keys, longest stall"
                            % ("a minute" if len(raw["minute"]["per_second"]) >= 59 else "a short run",
                               figures.count(raw["minute"]["keys"])),
                            raw["minute"]["stall_us"] / 1e6, 1, "s")] + _flat(raw)


def render(raw):
    rows = [[figures.count(size["keys"]), figures.count(size["put"]["rate"]), figures.digits(size["put"]["cpu_us"]),
             figures.count(size["put"]["p999_us"] / 1000), figures.count(size["get"]["rate"]),
             figures.digits(size["get"]["cpu_us"]), figures.count(size["memory"] / 1e6)] for size in raw["sizes"]]
    text = figures.table(["keys", "map-put per second", "CPU µs per request", "p999 ms", "map-get per second",
                          "CPU µs per request", "anonymous memory MB"], rows)
    if raw["redis"]:
        text += "\n\nRedis with %s keys: %s SET and %s GET per second, %s MB." \
            % (figures.count(raw["minute"]["keys"]), figures.count(raw["redis"]["put"]),
               figures.count(raw["redis"]["get"]), figures.count(raw["redis"]["memory"] / 1e6))
    for name, key in (("map-put", "put"), ("map-get", "get")):
        text += "\n\nServer CPU per %s, µs, by number of keys:\n\n" % name
        text += figures.bars([(figures.count(size["keys"]), size[key]["cpu_us"]) for size in raw["sizes"]])
    rates = raw["minute"]["per_second"]
    marks = [second for second in (10, 30, 60) if second <= len(rates)] or [len(rates)]
    text += "\n\nThroughput during one minute of puts over %s keys:\n\n" % figures.count(raw["minute"]["keys"])
    return text + figures.table(["second", "operations"],
                                [[mark, figures.count(rates[mark - 1])] for mark in marks]
                                + [["slowest", figures.count(min(rates))]])


def summary(raw: dict) -> figures.Summary:
    rows: figures.Summary = {
        figures.count(size["keys"]): {"put_rate": size["put"]["rate"], "put_cpu_us": size["put"]["cpu_us"],
                                      "get_rate": size["get"]["rate"], "memory_mb": size["memory"] / 1e6}
        for size in raw["sizes"]}
    return rows | {"minute": {"slowest_rate": min(raw["minute"]["per_second"])},
                   "redis": {"memory_mb": raw["redis"]["memory"] / 1e6}}
