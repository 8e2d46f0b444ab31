"""Full disks; run by disk_reserve.sh. Each node has a tmpfs of its own."""
import contextlib
import errno
import itertools
import os
import pathlib
import random
import re
import subprocess
import sys
import threading
import time

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "..", "lib"))
import daemon  # noqa: E402
import wire  # noqa: E402
from daemon import VXCD, WORK, Node, announce_seed, finish, primary_of, pump, request  # noqa: E402
from daemon import start_cluster, until  # noqa: E402

DISK_MIB = int(os.environ.get("DISK_RESERVE_MIB") or 108)  # about 16 MiB remain for data
BULK_SECONDS = max(100, DISK_MIB)  # the hang timeout of work that is proportional to the disk
RANDOM = random.Random(announce_seed())
ERROR_REPLY = wire.KINDS["error_reply"]
BATCH_BYTES = 1 << 20
VALUE_SIZE_MAX = (16 << 20) - (128 << 10)
SESSION_TIMEOUT_MS_MAX = 3_600_000
STALL = pathlib.Path(WORK, "stall.flush")  # commits block while it exists


def check(function):
    if re.search(os.environ.get("DISK_RESERVE_ONLY", ""), function.__name__):
        daemon.check(function)


@contextlib.contextmanager
def disk(name, mib=DISK_MIB):
    path = os.path.join(WORK, name)
    os.makedirs(path, exist_ok=True)
    subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={mib}m,nr_inodes=200", "none", path], check=True)
    try:
        yield path
    finally:
        subprocess.run(["umount", "--lazy", path], check=True)


@contextlib.contextmanager
def single(name, mib=DISK_MIB):
    with disk(name, mib):
        node = Node(name, environment={"LD_PRELOAD": "stall_state.so", "STALL_STATE": str(STALL.with_suffix(""))})
        try:
            yield node
            assert node.alive()
        finally:
            node.kill()
            STALL.unlink(missing_ok=True)
        node.forget()  # after a failure its log is printed


@contextlib.contextmanager
def cluster(*sizes_mib):
    """Member 1 is the primary."""
    with contextlib.ExitStack() as stack:
        for number, mib in enumerate(sizes_mib, 1):
            stack.enter_context(disk(f"n{number}", mib))
        members, endpoints = start_cluster("--election-timeout", "2000")
        for member in members:
            stack.callback(member.forget)
            stack.callback(member.kill)

        def first_leads():
            if primary_of(members) is not members[0]:
                vxc(endpoints, "member", "transfer", "1", check=False)
            return primary_of(members) is members[0]
        until(first_leads)
        try:
            yield members
        except (AssertionError, OSError) as error:
            raise AssertionError("\n".join(map(describe, members))) from error


def describe(node):
    files = subprocess.run(["du", "-am", node.data], check=False, capture_output=True, text=True).stdout
    return f"{node.status() if node.alive() else node.process.returncode}\n{files}{node.log_tail()}"


def vxc(endpoints, *words, check=True):
    return subprocess.run([os.path.join(os.path.dirname(VXCD), "vxc"), "-e", endpoints, "--timeout", "60s", "--yes",
                           *words], check=check, capture_output=True, text=True)


def take_all_space(node):
    """As another program would: every block, then every inode."""
    with open(os.path.join(node.data, "foreign"), "ab", buffering=0) as file:
        try:
            for size in (1 << 20, 4096):
                while file.write(bytes(size)) == size:
                    pass
        except OSError as error:
            assert error.errno == errno.ENOSPC
    with contextlib.suppress(OSError):
        for number in itertools.count():
            open(os.path.join(node.data, f"foreign{number}"), "ab").close()
    space = os.statvfs(node.data)
    assert space.f_favail == 0


def send(node, name, rows):
    """Pipelines one request per row of fields; returns the error of each, None for a success."""
    with contextlib.closing(node.connect()) as connection:
        frames = (request(name, i + 1, **fields) for i, fields in enumerate(rows))
        return [wire.parse(kind, body) if kind == ERROR_REPLY else None
                for kind, _, _, body in pump(connection, frames)]


def put_batch(node, size, ttl_ms=0):
    """Random keys; returns those that were stored and the errors of the others."""
    keys = [b"%016x" % RANDOM.getrandbits(64) for _ in range(max(1, BATCH_BYTES // (size + 100)))]
    value = RANDOM.randbytes(size)
    errors = send(node, "map_put", ({"map": "m", "key": key, "value": value, "ttl_ms": ttl_ms} for key in keys))
    return [key for key, error in zip(keys, errors, strict=True) if not error], [error for error in errors if error]


def fill(node, size, text=b"is full", ttl_ms=0):
    """Until a write is refused; returns the keys."""
    keys = []
    while True:
        stored, errors = put_batch(node, size, ttl_ms)
        keys += stored
        if errors:
            assert all(error.code == wire.NO_SPACE and text in error.message for error in errors), errors[0]
            return keys


def remove(node, keys):
    errors = [error for error in send(node, "map_remove", ({"map": "m", "key": key} for key in keys)) if error]
    assert not errors, errors[0]


def ask(node, name, **fields):
    errors = send(node, name, [fields])
    assert errors == [None], errors


@contextlib.contextmanager
def application(node):
    """The writes of a Vert.x node that starts. Yields its connection."""
    with contextlib.closing(node.connect()) as connection:
        connection.open_session(SESSION_TIMEOUT_MS_MAX)  # it sends no pings during the caller's work
        for name, fields in (("watch_add", {"kind": 1, "name": "m"}),
                             ("node_join", {"node_id": "n"}),
                             ("node_set_info", {"info": "host:1"}),
                             ("map_put", {"map": "__vertx.haInfo", "key": "n", "value": bytes(5000)}),
                             ("registration_add", {"address": "a", "node_id": "n", "seq": 1}),
                             ("lock_acquire", {"lock": "l"})):
            reply = connection.ask(name, sequenced=True, **fields)
            assert reply.kind_name != "error_reply", (name, reply)
        yield connection
        assert connection.ask("session_close").kind_name != "error_reply"


def register_until_rejected(connection):
    """Returns the bytes that were accepted."""
    for count in itertools.count():
        reply = connection.ask("registration_add", address=f"a{count}", node_id="n", data=bytes(60_000))
        if reply.kind_name == "error_reply":
            assert reply.code == wire.NO_SPACE, reply
            return count * 60_000


def await_commit(node):
    applied = node.status()["applied_index"]
    until(lambda: node.status()["lmdb_applied_index"] >= applied, BULK_SECONDS, "the commit does not succeed")


def await_writes(node, size):
    until(lambda: not put_batch(node, size)[1], BULK_SECONDS, "writes are not accepted again")
    await_commit(node)
    until(lambda: not node.status()["no_space"], what="the status still reports no space")


def await_members(members):
    index = members[0].status()["applied_index"]
    until(lambda: all(member.status().get("lmdb_applied_index", 0) >= index for member in members),
          BULK_SECONDS, "a member does not catch up")


@check
def small_values_are_removed_in_random_order_beside_another_program():
    with single("small") as node:
        keys = fill(node, 400)
        await_commit(node)
        assert node.status()["no_space"]
        take_all_space(node)
        RANDOM.shuffle(keys)
        remove(node, keys[:len(keys) // 5])  # changes most pages, and frees hardly any
        await_commit(node)
        remove(node, keys[len(keys) // 5:])
        await_writes(node, 400)


@check
def large_values_are_accepted_again_after_each_kind_of_delete():
    with single("large") as node:
        for name in ("map_clear", "map_destroy"):
            fill(node, 3_000_000)
            await_commit(node)
            ask(node, name, map="m")
            await_writes(node, 3_000_000)
        keys = fill(node, 8000)
        ask(node, "transaction", then_operations=[("map_remove", {"map": "m", "key": key}) for key in keys[:1000]])
        await_writes(node, 8000)


@check
def a_cleared_map_keeps_its_space_when_another_program_has_filled_the_disk():
    """A compaction would return it to the file system, where the claims of the Raft log exceed it."""
    with single("cleared", 256) as node:
        for _ in range(20):
            assert not put_batch(node, 1_000_000)[1]
        await_commit(node)
        take_all_space(node)
        for number in range(10):  # a compaction needs inodes
            os.unlink(os.path.join(node.data, f"foreign{number}"))
        until(lambda: node.status()["no_space"], what="the full disk is not noticed")
        ask(node, "map_clear", map="m")
        await_writes(node, 400)
        node.stop()
        node.start()  # would compact at once
        await_writes(node, 400)
        assert node.status()["store"]["file_bytes"] > 20_000_000
        foreign = os.path.join(node.data, "foreign")
        os.truncate(foreign, os.path.getsize(foreign) - (40 << 20))
        ask(node, "map_clear", map="m")  # only a nearly empty state is worth a compaction
        until(lambda: node.status()["store"]["compactions_total"] == 1, what="the state is never compacted")
        await_writes(node, 400)


@check
def expiry_frees_a_full_disk():
    with single("expiry") as node:
        remove(node, fill(node, 1_000_000)[-12:])
        ttl_ms = 3000
        while not any(put_batch(node, 1_000_000, ttl_ms)[1] for _ in range(16)):
            ttl_ms *= 2  # values expired before the disk was full
        take_all_space(node)
        await_writes(node, 1_000_000)


@check
def a_mass_expiry_is_removed_from_a_full_disk():
    with single("mass-expiry") as node:
        for _ in range(6):
            assert not put_batch(node, 200, ttl_ms=5000)[1]
        due = time.monotonic() + 5
        live = len(fill(node, 1_000_000))
        take_all_space(node)
        node.kill()
        until(lambda: time.monotonic() > due)
        node.start()
        until(lambda: vxc(node.endpoint, "map", "size", "m").stdout.strip() == str(live))
        until(lambda: node.status()["expiry_backlog"] == 0, BULK_SECONDS)
        await_commit(node)


@check
def a_full_disk_is_reported_between_ticks():
    with single("ticks") as node:
        ask(node, "map_put", map="m", key="k", value="v", ttl_ms=3_600_000)
        take_all_space(node)
        index = node.status()["applied_index"]
        until(lambda: node.status()["applied_index"] > index + 1, what="no ticks are written")
        until(lambda: "is full" in node.status()["write_rejection"], what="the status names no rejection")


@check
def sessions_locks_and_revocations_work_on_a_full_disk():
    with single("sessions") as node, contextlib.closing(node.connect()) as holder:
        holder.open_session()
        assert holder.ask("lock_acquire", sequenced=True, lock="l").acquired
        fill(node, 1_000_000)
        fill(node, 2000)
        take_all_space(node)
        assert holder.ask("lock_release", sequenced=True, lock="l").kind_name != "error_reply"
        assert holder.ask("session_close").kind_name != "error_reply"
        with contextlib.closing(node.connect()) as late:
            late.open_session()
        vxc(node.endpoint, "user", "add", "app", "--grant", "write:shop")
        vxc(node.endpoint, "user", "set", "app", "--revoke")
        vxc(node.endpoint, "user", "remove", "app")
        await_commit(node)


@check
def an_application_starts_on_a_full_disk_but_cannot_exhaust_the_reserve():
    with single("application") as node:
        keys = fill(node, 400)
        await_commit(node)
        take_all_space(node)
        with application(node) as connection:
            register_until_rejected(connection)
            RANDOM.shuffle(keys)
            remove(node, keys[:len(keys) // 5])  # changes most pages, and frees hardly any
            await_commit(node)
        with application(node):
            ask(node, "map_clear", map="m")
        await_writes(node, 400)


@check
def the_address_is_published_without_a_spare_file():
    with single("endpoint") as node:
        node.stop()
        os.unlink(os.path.join(node.data, "clean"))
        take_all_space(node)
        with subprocess.Popen([VXCD, "--data", node.data, "--port", "0"],
                              stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as process:
            try:
                lock = pathlib.Path(node.data, "lock")
                until(lambda: len(lock.read_text().split()) == 2, what="the lock file has no address")
                vxc(lock.read_text().split()[1], "map", "clear", "m")
            finally:
                process.kill()
        os.unlink(os.path.join(node.data, "foreign"))
        node.start()


@check
def a_node_restarts_without_a_free_block_or_inode():
    with single("restart") as node:
        keys = fill(node, 1_000_000)
        for stop in (node.kill, node.stop):
            stop()
            take_all_space(node)
            node.start()
            assert vxc(node.endpoint, "map", "size", "m").stdout.strip() == str(len(keys))
        vxc(node.endpoint, "map", "destroy", "m")
        await_writes(node, 1_000_000)


@check
def the_log_reuses_its_segments_beside_another_program():
    with single("segments") as node:
        fill(node, 1_000_000)
        await_commit(node)
        absent = {"map": "m", "key": "absent", "expected": bytes(1_000_000)}
        for _ in range(70):  # more than the three segments that the log can have
            take_all_space(node)
            until(lambda: send(node, "map_remove_if", [absent]) == [None], what="the log stays full")


def leave_space(node, mib):
    take_all_space(node)
    for number in range(10):
        os.unlink(os.path.join(node.data, f"foreign{number}"))
    foreign = os.path.join(node.data, "foreign")
    os.truncate(foreign, os.path.getsize(foreign) - (mib << 20))


@check
def a_small_node_keeps_working_wherever_another_program_stops_its_growth():
    for left_mib in (0, 3, 19, 23):  # for no file, a small one, one large one, and both sizes
        with single(f"growth{left_mib}", 256) as node:
            keys = [b"%03d" % number for number in range(600)]
            assert not any(send(node, "map_put", ({"map": "m", "key": key, "value": bytes(400)} for key in keys)))
            await_commit(node)
            assert node.status()["log"]["bytes"] == 4 << 20
            leave_space(node, left_mib)
            oversized = {"map": "m", "key": "absent", "expected": bytes(VALUE_SIZE_MAX)}
            [error] = send(node, "map_remove_if", [oversized])
            assert error is None or error.code == wire.NO_SPACE, error
            take_all_space(node)
            with application(node) as connection:
                assert register_until_rejected(connection) > 2 << 20
            for stop in (node.kill, node.stop):
                for _ in range(25):  # more than the largest of its segments
                    ask(node, "map_remove_if", map="m", key="absent", expected=bytes(1_000_000))
                    take_all_space(node)
                remove(node, [keys.pop() for _ in range(300)])
                await_commit(node)
                stop()
                take_all_space(node)
                node.start()
            assert vxc(node.endpoint, "map", "size", "m").stdout.strip() == "0"


@check
def new_followers_on_full_disks_store_the_largest_delete():
    with cluster(256, 256, 256) as members:
        ask(members[0], "map_put", map="m", key="k", value="v")
        for member in reversed(members):  # a primary that is full first would transfer its role
            until(lambda member=member: member.status()["log"]["bytes"] >= 40 << 20)
            until(lambda member=member: len(os.listdir(member.data + "/log")) == 5)  # with the second large file
            take_all_space(member)
        for _ in range(4):
            until(lambda: send(members[0], "map_remove_if",
                               [{"map": "m", "key": "k", "expected": bytes(VALUE_SIZE_MAX)}]) == [None])
        remove(members[0], [b"k"])
        await_members(members)


@check
def a_paused_reader_only_delays_the_recovery():
    with single("reader") as node:
        keys = fill(node, 2000)
        await_commit(node)
        with subprocess.Popen(["mdb_dump", "-s", "maps", node.data + "/state"], stdout=subprocess.PIPE) as dump:
            assert dump.stdout is not None and dump.stdout.read(100)  # it blocks when the pipe is full
            take_all_space(node)
            RANDOM.shuffle(keys)
            for at in range(0, len(keys), 500):
                remove(node, keys[at:at + 500])
            assert put_batch(node, 2000)[1]
            dump.kill()
        await_writes(node, 2000)


@check
def a_restart_commits_the_deletes_that_piled_up_behind_a_reader():
    with single("pile") as node:
        keys = fill(node, 400)
        await_commit(node)
        with subprocess.Popen(["mdb_dump", "-s", "maps", node.data + "/state"], stdout=subprocess.PIPE) as dump:
            assert dump.stdout is not None and dump.stdout.read(100)
            take_all_space(node)
            remove(node, keys[:len(keys) // 3])  # changes most pages, and frees hardly any
            dump.kill()
        node.stop()
        node.start()
        await_commit(node)


def fill_log(node):
    """With removals that change nothing, until even the smallest one is rejected."""
    for size in (1_000_000, 50_000, 1):
        absent = {"map": "m", "key": "absent", "expected": bytes(size)}
        error = until(lambda absent=absent: send(node, "map_remove_if", [absent])[0], what="the log does not fill")
    assert b"Raft log cannot be truncated" in error.message, error


@check
def a_node_with_a_full_log_restarts_however_long_the_replay_takes():
    with single("replay") as node:
        keys = fill(node, 400)
        await_commit(node)
        with subprocess.Popen(["mdb_dump", "-s", "maps", node.data + "/state"], stdout=subprocess.PIPE) as dump:
            assert dump.stdout is not None and dump.stdout.read(100)
            take_all_space(node)
            remove(node, keys[:len(keys) // 2])
            fill_log(node)
            assert node.status()["write_rejections_total"]["log_full"] == 3
            node.kill()
            node.start()  # although no commit is possible
            node.kill()
            dump.kill()
        STALL.touch()
        threading.Timer(3, STALL.unlink, [True]).start()  # longer than a start waits without progress
        node.start()
        await_commit(node)
        remove(node, keys[len(keys) // 2:])
        await_writes(node, 400)


@check
def an_emptied_node_accepts_the_largest_value_at_once():
    with single("emptied", DISK_MIB + 20) as node:
        remove(node, fill(node, 20_000)[::2])
        keys = []
        for _ in range(3):  # until the file cannot grow any more
            await_commit(node)
            keys += fill(node, 100_000)
        remove(node, keys)
        assert node.status()["write_rejections_total"]["disk_full"] > 0
        ask(node, "map_destroy", map="m")
        ask(node, "map_put", map="m", key="k", value=bytes(VALUE_SIZE_MAX))
        await_commit(node)


@check
def one_rejected_large_value_does_not_mark_the_disk_as_full_forever():
    with single("oversized") as node:
        for _ in range(3):  # the headroom omits log segments that the node can still release for a write
            while node.status()["disk_headroom_bytes"] > VALUE_SIZE_MAX // 2:
                put_batch(node, 100_000)
                await_commit(node)
            stored, errors = put_batch(node, VALUE_SIZE_MAX)
            if errors:
                break
            remove(node, stored)
            await_writes(node, 100_000)
        assert errors and b"too full for this write" in errors[0].message, node.status()
        await_writes(node, 2000)


@check
def overwrites_wait_for_a_slow_commit_on_a_disk_that_was_full():
    with single("overwrites", DISK_MIB + 20) as node:
        keys = fill(node, 100_000)
        remove(node, keys[:len(keys) // 2])
        await_writes(node, 100_000)
        stalls = node.status()["write_stalls_total"]["log_truncation"]

        def resume_commits():
            until(lambda: node.status()["write_stalls_total"]["log_truncation"] > stalls)
            STALL.unlink()
        STALL.touch()
        threading.Thread(target=resume_commits, daemon=True).start()
        while STALL.exists():
            ask(node, "map_put", map="m", key="k", value=bytes(500_000))


@check
def three_full_members_recover():
    with cluster(DISK_MIB, DISK_MIB, DISK_MIB) as members:
        keys = fill(members[0], 100_000, text=b"full")
        for member in members:
            await_commit(member)
        remove(members[0], keys[:len(keys) // 2])
        await_writes(members[0], 100_000)
        await_members(members)


@check
def full_followers_block_writes_only_as_a_majority_and_recover():
    with cluster(4 * DISK_MIB, DISK_MIB + DISK_MIB // 2, DISK_MIB) as members:
        keys = fill(members[0], 1_000_000, text=b"too many members")
        assert members[2].status()["applied_index"] < members[0].status()["applied_index"]
        until(lambda: members[2].status()["no_space"])
        until(lambda: '"writes_rejected"' in vxc(members[2].endpoint, "check", "-o", "json", check=False).stdout)
        await_commit(members[2])
        with application(members[0]) as connection:
            assert register_until_rejected(connection) < 8 << 20
        remove(members[0], keys)
        await_members(members)
        await_writes(members[0], 1_000_000)


finish()
