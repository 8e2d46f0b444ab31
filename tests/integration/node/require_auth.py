"""--require-auth, its warnings, and denied connections at --connections-max; run by require_auth.sh."""
import hashlib
import os
import sys

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "..", "lib"))
import wire
from daemon import Node, NotStarted, check, finish, until

DENIED = -34
SECRET = "AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8"
OPERATOR = 4


def enter(node, user=None):
    c = node.connect()
    reply = c.ask("hello", version_min=1, version_max=1, token=f"{user}.{SECRET}" if user else "")
    assert reply.kind_name == "hello_reply", reply
    return c, reply


def code(c, kind, **fields):
    return c.ask(kind, **fields).get("code", 0)


def await_log(node, event):
    until(lambda: event in node.log_text(), wire.HANG_SECONDS, f"no {event} in the log")


def restart(node, *options, environment=None):
    node.kill()
    os.remove(node.log_path)
    node.options, node.environment = list(options), environment
    node.start()


node = Node("node", "--require-auth")


@check
def a_node_that_nobody_can_authenticate_to_says_so():
    await_log(node, "auth_impossible")
    c, hello = enter(node)
    assert hello["refusal"] and code(c, "status") == DENIED


@check
def without_the_option_the_own_account_adds_the_first_user():
    restart(node)
    c, hello = enter(node)
    assert hello["user"] == b"(local)"
    grant = wire.payload("user_grant", level=OPERATOR, namespace_name="*")
    assert code(c, "user_set", name="ops", grants=[grant], tokens=[hashlib.sha256(SECRET.encode()).digest()]) == 0


@check
def the_flag_and_the_variable_remove_the_loopback_operator():
    for options, environment in ((["--require-auth"], None), ([], {"VERTX_CLUSTER_REQUIRE_AUTH": "true"})):
        restart(node, *options, environment=environment)
        assert code(enter(node)[0], "dump") == DENIED
        assert code(node.connect(), "map_get", map="m", key="k") == DENIED  # without hello
        assert node.connect().ask("legacy_map_get").kind_name == "legacy_error"
        assert code(enter(node, "ops")[0], "dump") == 0
        assert "auth_" not in node.log_text().replace(node.data, "")


@check
def the_flag_overrides_the_variable_and_a_typo_is_an_error():
    restart(node, "--require-auth=false", environment={"VERTX_CLUSTER_REQUIRE_AUTH": "true"})
    assert code(enter(node)[0], "dump") == 0
    for value in ("", "ture"):
        try:
            Node("typo", environment={"VERTX_CLUSTER_REQUIRE_AUTH": value})
        except NotStarted as error:
            assert error.status == 2 and "VERTX_CLUSTER_REQUIRE_AUTH" in error.text, error
        else:
            raise AssertionError(f"the node started with {value!r}")


@check
def denied_connections_yield_their_slots_and_are_closed():
    restart(node, "--require-auth", "--connections-max", "4")
    c = enter(node, "ops")[0]
    assert code(c, "user_set", name="powerless", tokens=[hashlib.sha256(SECRET.encode()).digest()]) == 0
    c.close()
    denied = [enter(node, user)[0] for user in ["removed"] * 8 + ["powerless"] * 4]
    served = [enter(node, "ops")[0] for _ in range(4)]
    assert [code(c, "map_put", map="m", key="k", value="v") for c in served] == [0] * 4
    assert all(c.receive() is None for c in denied)


finish()
