"""Run by admin_views.sh. The views are read on a follower, unless a check concerns the primary."""
import collections
import contextlib
import http.client
import json
import os
import re
import signal
import subprocess
import sys
import threading
import urllib.parse

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "..", "lib"))
import wire
from daemon import Member, check, finish, map_put, primary_of, pump, request, until
from ports import free_ports

KEYS = int(os.environ.get("VIEW_KEYS", "30000"))
NAMESPACES = 1000
REQUESTS_MAX = 20  # to the node, per HTTP request: PAGE_REQUESTS_MAX and the selection of a namespace
LEASE_MS = 600_000

ports = free_ports(6)
initial = ",".join(f"{n}=127.0.0.1:{ports[n - 1]}" for n in (1, 2, 3))
nodes = []


def start(n):
    # A stall of the machine must neither close a connection nor cause an election.
    nodes.append(Member(n, ports[n - 1], initial, "--admin", f"127.0.0.1:{ports[n + 2]}", "--timeout", "600s",
                        "--election-timeout", "3s", "--heartbeat", "100ms"))


threads = [threading.Thread(target=start, args=(n,)) for n in (1, 2, 3)]
for thread in threads:
    thread.start()
for thread in threads:
    thread.join()
primary = primary_of(nodes)
follower, third = (node for node in nodes if node is not primary)


def get(path, node=follower, headers=None):
    """Repeats a request that a stalled machine has delayed."""
    def answer():
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", ports[node.number + 2])) as connection:
            connection.request("GET", path, headers=headers or {})
            response = connection.getresponse()
            response.text = response.read().decode()
            return response if response.status != 503 else None
    return until(answer, what=f"no answer to {path}")


def view_path(what, **arguments):
    return "/v1/view?" + urllib.parse.urlencode({"what": what, **arguments})


def view(what, cursor="", **arguments):
    response = get(view_path(what, **arguments) + "&cursor=" + cursor)
    assert response.status == 200, response.text
    return json.loads(response.text)


def all_rows(what, **arguments):
    page = view(what, **arguments)
    rows = page["rows"]
    while "next" in page:
        page = view(what, page["next"], **arguments)
        rows += page["rows"]
    return rows


def page_data():
    return json.loads(get("/v1/page").text)


def replicated():
    index = primary.status()["commit_index"]
    until(lambda: follower.status()["applied_index"] >= index)


def client(namespace, program="test", pid=1, node=primary):
    connection = node.connect()
    connection.ask("hello", version_min=1, version_max=1, client_name="vertx", namespace_name=namespace,
                   program=program, host="web-1", pid=pid)
    return connection


def write(connection, name, /, **fields):
    reply = connection.ask(name, sequenced=connection.session is not None, **fields)
    assert reply.kind_name != "error_reply", reply


def write_all(connection, frames):
    kinds = collections.Counter(kind for kind, *_ in pump(connection, frames))
    assert wire.KINDS["error_reply"] not in kinds, kinds


def application(namespace, program, pid, addresses):
    connection = client(namespace, program, pid)
    connection.open_session(LEASE_MS, "vertx")
    write(connection, "node_join", node_id=f"node-{pid}", info=json.dumps({"host": "10.0.0.7", "port": 15000 + pid}))
    for seq, address in enumerate(addresses):
        write(connection, "registration_add", address=address, node_id=f"node-{pid}", seq=seq)
    return connection


def namespace_names():
    return subprocess.run(["vxc", "-e", primary.endpoint, "namespace", "list"], check=True, text=True,
                          capture_output=True).stdout.split()


def process(program, pid):
    return {"program": program, "host": "web-1", "pid": pid}


until(lambda: primary.status()["state_format"] >= 7, what="the cluster does not record processes")
shop = application("shop", "shop.jar", 1, ["orders.new", "orders.new", "prices"])
shop2 = application("shop", "shop.jar", 2, ["orders.new"])
billing = application("billing", "billing.jar", 3, ["invoices"])
data = client("shop")
for key, value in (("s:color", "s:secret-blue"), ("column", "secret-raw"), ("s:size", "i:4711"), ("i:17", "t:true"),
                   (b"b:\xff\x00&=", b"b:\x01\x02"), ("s:large", "s:" + "é" * 200_000)):
    write(data, "map_put", map="config", key=key, value=value)
write(data, "map_put", map="config", key="s:cart", value='j:{"secret":1}', ttl_ms=LEASE_MS)
write(data, "set_add", set="tags", value="s:new")
write(data, "multimap_put", multimap="owners", key="s:k", value="s:secret-a")
write(data, "multimap_put", multimap="owners", key="s:k", value="l:2")
write(data, "counter_add", counter="visits", delta=-9007199254740993)
replicated()
CONFIG = {"namespace": "shop", "type": "map", "name": "config"}


@check
def applications_have_a_process_and_an_event_bus():
    shown = [(n["namespace"], n["process"], n["bus_host"], n["bus_port"], n["registrations"])
             for n in all_rows("nodes")]
    assert shown == [("shop", process("shop.jar", 1), "10.0.0.7", 15001, 3),
                     ("shop", process("shop.jar", 2), "10.0.0.7", 15002, 1),
                     ("billing", process("billing.jar", 3), "10.0.0.7", 15003, 1)], shown
    assert [n["node"] for n in all_rows("nodes", namespace="billing")] == ["node-3"]


@check
def addresses_have_their_consumers():
    orders = {"name": "orders.new", "consumers": 3, "nodes": {"node-1": 2, "node-2": 1}}
    assert [a["name"] for a in all_rows("addresses", namespace="shop")] == ["orders.new", "prices"]
    assert all_rows("addresses", namespace="shop", prefix="ord") == [orders]
    assert all_rows("addresses", namespace="shop", key="node-2") == [orders]


@check
def contended_locks_come_first_in_any_namespace():
    for number in range(250):
        shop.post("lock_acquire", sequenced=True, lock=f"order-{number:03}", wait_ms=0)
    write(shop, "lock_acquire", lock="singleton", wait_ms=0)
    write(shop2, "lock_acquire", lock="singleton", wait_ms=-1)
    write(billing, "lock_acquire", lock="nightly", wait_ms=0)
    replicated()
    locks = all_rows("locks")
    first = locks[0]
    assert (first["name"], first["namespace"], first["process"]) == ("singleton", "shop", process("shop.jar", 1))
    assert [waiter["process"] for waiter in first["queue"]] == [process("shop.jar", 2)]
    assert 0 < first["since_ms"] <= first["queue"][0]["since_ms"]
    assert len(locks) == len({lock["name"] for lock in locks}) == 252
    assert [lock["namespace"] for lock in all_rows("locks", prefix="night")] == ["billing"]
    polled = until(lambda: page_data().get("locks"))
    assert (polled[0], len(polled)) == (first, 100)


@check
def the_busiest_client_of_any_member_is_listed_without_a_session():
    idle = [client("", node=third) for _ in range(80)]
    busy = client("shop", "reader", 77, third)
    address = "%s:%d" % busy.socket.getsockname()

    def is_first():
        write_all(busy, (wire.frame(wire.KINDS["map_get"], wire.payload("map_get", map="m", key="k"),
                                    wire.REQUEST | wire.STALE, number) for number in range(1, 2000)))
        member = next(m for m in page_data()["members"] if m["id"] == third.number)
        first = member.get("clients", [{}])[0]
        return first if first.get("address") == address else None
    first = until(is_first, what="the busy client is not the first")
    assert first["process"] == process("reader", 77) and "session" not in first, first
    assert first["requests_per_second"] > 0 and first["bytes_per_second"] > 0, first
    for connection in (busy, *idle):
        connection.close()


@check
def objects_and_namespaces_have_sizes():
    objects = {o["name"]: o for o in all_rows("objects", namespace="shop")}
    assert {name: (o["type"], o.get("entries")) for name, o in objects.items()} == {
        "config": ("map", 7), "tags": ("set", 1), "owners": ("multimap", 2), "visits": ("counter", None)}
    assert objects["config"]["bytes"] > 400_000
    assert [o["name"] for o in all_rows("objects", namespace="shop", prefix="t")] == ["tags"]
    usage = all_rows("namespaces", prefix="sh")
    assert sum(row["objects"] for row in usage) == 4 and sum(row["bytes"] for row in usage) > 400_000, usage


@check
def a_prefix_finds_tagged_and_untagged_keys_once():
    def found(prefix, **where):
        return [(k["type"], k["text"]) for k in all_rows("keys", prefix=prefix, **{**CONFIG, **where})]
    assert found("col") == [("untagged", "column"), ("String", "color")]
    assert found("1") == [("Integer", "17")]
    assert found("s:co") == [("String", "color")]
    assert [text for _, text in found("s")] == ["cart", "color", "large", "size"]
    assert found("nothing") == []
    assert found("ne", type="set", name="tags") == [("String", "new")]
    assert found("k", type="multimap", name="owners") == [("String", "k")]


@check
def keys_have_their_expiry_time():
    expiries = {k["text"]: k.get("expires_ms") for k in all_rows("keys", prefix="c", **CONFIG)}
    assert expiries["color"] is None
    assert 0 < expiries["cart"] - primary.status()["cluster_time_ms"] <= LEASE_MS


@check
def values_are_decoded_and_limited():
    def value(**arguments):
        return [(v.get("type"), v["text"]) for v in view("value", **{**CONFIG, **arguments})["rows"]]
    assert value(key="s:cart") == [("JsonObject", '{"secret":1}')]
    assert value(key="column") == [("untagged", "secret-raw")]
    assert sorted(value(type="multimap", name="owners", key="s:k")) == [("Long", "2"), ("String", "secret-a")]
    assert value(type="counter", name="visits") == [(None, "-9007199254740993")]
    [(_, text)] = value(key="s:large")
    assert text.endswith("é…") and len(text.encode()) < 66_000
    assert get(view_path("value", key="s:absent", **CONFIG)).status == 404


@check
def the_ref_of_a_binary_key_finds_its_value():
    ref = all_rows("keys", prefix="b:", **CONFIG)[0]["ref"]
    assert json.loads(get(view_path("value", **CONFIG) + "&key=" + ref).text)["rows"][0]["text"] == "(2 bytes)"


@check
def no_list_contains_a_value():
    texts = [get("/v1/page").text, json.dumps(all_rows("namespaces")), json.dumps(all_rows("keys", **CONFIG)),
             json.dumps(all_rows("keys", namespace="shop", type="multimap", name="owners")),
             json.dumps(all_rows("objects", namespace="shop"))]
    assert not re.search("secret-|9007199254740993", "".join(texts))


@check
def other_origins_get_no_data():
    path = view_path("value", key="s:color", **CONFIG)
    for headers in ({"Sec-Fetch-Site": "cross-site"}, {"Sec-Fetch-Site": "same-site"}, {"Host": "rebound.example"}):
        response = get(path, headers=headers)
        assert response.status == 403 and "secret" not in response.text, headers
    until(lambda: re.search("name=/v1/view result=EDENIED", follower.log_text()), what="no denial is audited")
    response = get(path, headers={"Sec-Fetch-Site": "same-origin", "Origin": "http://other.example"})
    assert response.status == 200 and response.text.startswith("{")
    assert [response.headers[name] for name in (
        "Content-Type", "X-Content-Type-Options", "Cross-Origin-Resource-Policy", "Cache-Control",
        "Access-Control-Allow-Origin")] == ["application/json", "nosniff", "same-origin", "no-store", None]


@check
def invalid_arguments_are_explained():
    for path, text in (("/v1/view", "must be nodes"), (view_path("keys", type="counter", name="c"), "type map"),
                       (view_path("keys", type="map"), "needs a name"), (view_path("value", **CONFIG), "a key"),
                       (view_path("value", type="set", name="s", key="k"), "type counter"),
                       (view_path("locks", cursor="z"), "cursor"),
                       (view_path("keys", cursor="a?", **CONFIG), "cursor")):
        response = get(path)
        assert response.status == 400 and text in response.text, (path, response.text)


@check
def viewing_creates_no_namespace():
    subprocess.run(["vxc", "-q", "-e", primary.endpoint, "-n", "removed", "map", "put", "m", "k", "v"], check=True)
    until(lambda: subprocess.run(["vxc", "-q", "--yes", "-e", primary.endpoint, "namespace", "remove", "removed"],
                                 check=False).returncode == 0)
    before = namespace_names()
    for namespace in ("mistyped", "removed", "sho"):
        for what in ("addresses", "objects", "keys", "value"):
            response = get(view_path(what, namespace=namespace, type="map", name="m", key="k"), primary)
            assert (response.status, response.text) == (404, "this namespace does not exist\n"), (namespace, what)
        assert get(view_path("nodes", namespace=namespace), primary).text == '{"rows":[]}'
    assert namespace_names() == before


def cost(path):
    """The requests that the node serves for an HTTP request, and the bytes of the response."""
    with contextlib.closing(follower.connect()) as connection:
        def served():
            return json.loads(connection.ask("status").value)["requests_total"]
        counts = []
        for _ in range(3):  # a repetition after a stall counts too
            before = served()
            response = get(path)
            counts.append(served() - before - 1)
    assert response.status == 200, response.text
    return min(counts), len(response.text)


@check
def the_work_of_a_view_is_bounded():
    write_all(data, (map_put(b"big", b"s:key-%07d" % n, b"s:v", n + 1) for n in range(KEYS)))
    write_all(data, (request("counter_add", n + 1, counter=f"counter-{n}", delta=1) for n in range(3000)))
    with contextlib.closing(client("")) as connection:
        write_all(connection, (frame for n in range(NAMESPACES) for frame in (
            request("use_namespace", 2 * n + 1, namespace_name=f"preview-{n:04}"),
            request("map_put", 2 * n + 2, map="m", key="k", value="v" * n))))
    replicated()
    big = {**CONFIG, "name": "big"}
    last = f"key-{KEYS - 1:07}"
    costs = [cost(path) for path in (
        "/v1/page", view_path("locks"), view_path("nodes"), view_path("namespaces"), view_path("keys", **big),
        view_path("objects", namespace="shop"), view_path("addresses", namespace="shop"),
        view_path("keys", prefix=last, **big), view_path("keys", prefix="absent", **big),
        view_path("value", key="s:" + last, **big))]
    assert all(requests <= REQUESTS_MAX and size < 150_000 for requests, size in costs), costs
    assert len(view("keys", **big)["rows"]) == 100
    assert view("keys", prefix=last, **big) == {
        "rows": [{"text": last, "type": "String", "ref": "s:" + last, "bytes": 3}]}
    assert [k["text"] for k in all_rows("keys", prefix="key-0000", **big)] == [f"key-{n:07}" for n in range(1000)]
    assert len({row["name"] for row in all_rows("namespaces", prefix="preview-")}) == NAMESPACES
    return f"requests and bytes: {costs}"


@check
def many_applications_are_paged():
    many = [application(f"preview-{pid:04}", "preview.jar", pid, []) for pid in range(100, 400)]
    replicated()
    assert "next" in view("nodes")
    assert [n["bus_port"] - 15000 for n in all_rows("nodes")] == [1, 2, 3, *range(100, 400)]
    for connection in many:
        connection.close()


@check
def a_member_that_does_not_respond_is_reported():
    third.signal(signal.SIGSTOP)
    try:
        def member():
            return next(m for m in page_data()["members"] if m["id"] == third.number)
        until(lambda: "why" in (shown := member()) and "clients" not in shown)
        assert view("keys", prefix="col", **CONFIG)["rows"]
    finally:
        third.signal(signal.SIGCONT)
    until(lambda: "clients" in member())


finish()
