"""Run by admin_auth.sh, in the directory with the token files: admin_auth.py PORT LOG PID-OF-OTHER-MEMBER…"""
import base64
import http.client
import json
import os
import pathlib
import re
import signal
import socket
import subprocess
import sys

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "..", "lib"))
from daemon import check, finish, until
from wire import HANG_SECONDS

PORT, LOG, OTHERS = int(sys.argv[1]), pathlib.Path(sys.argv[2]), [int(pid) for pid in sys.argv[3:]]
PROBES = ("/livez", "/readyz?verbose", "/startupz")
MONITORING = ("/metrics", "/v1/status")
PAGES = ("/", "/page.js", "/page.css", "/v1/page")


def token(user):
    return pathlib.Path(user).read_text().strip()


def bearer(user):
    return "Bearer " + token(user)


def basic(pair):
    return "Basic " + base64.b64encode(pair.encode()).decode()


def connect(host="127.0.0.1"):
    connection = http.client.HTTPConnection("127.0.0.1", PORT, timeout=HANG_SECONDS, source_address=(host, 0))
    connection.connect()
    connection.auto_open = 0  # a connection that the node has closed is an error
    return connection


def get_once(connection, path, authorizations, headers):
    connection.putrequest("GET", path, skip_host="Host" in headers)
    for name, value in [*(("Authorization", one) for one in authorizations), *headers.items()]:
        connection.putheader(name, value.encode())
    connection.endheaders()
    response = connection.getresponse()
    response.text = response.read().decode()
    return response


def get(path, *authorizations, on=None, headers=None):
    """Asks again when the node reports a stalled machine."""
    connection, responses = on or connect(), []

    def answers():
        responses.append(get_once(connection, path, authorizations, headers or {}))
        return "is not responding" not in responses[-1].text or responses[-1].status != 503
    until(answers, HANG_SECONDS, f"no answer to {path}")
    if on is None:
        connection.close()
    return responses[-1]


def logged(pattern):
    until(lambda: re.search(pattern, LOG.read_text()), HANG_SECONDS, f"not in the log: {pattern}")


def vxc(*arguments):
    subprocess.run(["vxc", "-q", "--yes", *arguments], check=True)


@check
def probes_are_open_and_name_nothing():
    for path in PROBES:
        until(lambda path=path: get(path).status == 200, HANG_SECONDS, path)
        assert not re.search("bank|account|127", get(path).text)
        assert get(path, "Bearer ").status == 200
    response = get("/primaryz")
    assert (response.status, response.text) in ((200, "primary\n"), (503, "not the primary\n"))


@check
def every_other_route_needs_credentials():
    for path in (*MONITORING, *PAGES, "/nothing", "/livez/", "/livez/../v1/page"):
        response = get(path)
        assert response.status == 401, path
        assert [one.split()[0] for one in response.headers.get_all("WWW-Authenticate")] == ["Basic", "Bearer"]
    polling = get("/v1/page", headers={"X-Requested-With": "fetch"})
    assert (polling.status, polling.headers.get_all("WWW-Authenticate")) == (401, ['Bearer realm="vertx-cluster"'])


@check
def each_permission_opens_its_routes():
    for user, allowed in (("ops", MONITORING + PAGES), ("prometheus", MONITORING), ("bank", ())):
        for path in MONITORING + PAGES:
            response = get(path, bearer(user))
            assert response.status == (200 if path in allowed else 403), (user, path, response.text)
            assert user == "ops" or "account-4711" not in response.text


@check
def a_token_is_accepted_as_files_and_browsers_give_it():
    secret = token("prometheus")
    for header in (f"bearer  {secret} ", f"Bearer \ufeff{secret}", basic(f":{secret}"), basic(f"any:{secret}\r\n")):
        assert get("/metrics", header).status == 200, header
    assert get("/metrics", bearer("prometheus"), headers={"Host": "sidecar.example"}).status == 200


@check
def unusable_credentials_get_401():
    secret = token("ops")
    for header in ("", " ", "Bearer", "Bearer ", "Bearer \ufeff", "Bearer x", "Bearer " + "x" * 2000, secret,
                   "Bearer ops." + token("bank").split(".")[1], "Basic", "Basic !", basic(secret), basic(secret + ":"),
                   basic("any:"), basic("any:wrong"), basic(f"any:{secret}\0"), "Digest " + secret):
        response = get("/metrics", header)
        assert response.status == 401 and response.headers["WWW-Authenticate"], header
    assert get("/metrics", bearer("ops"), bearer("ops")).status == 401
    assert secret.split(".")[1] not in LOG.read_text()


@check
def denials_are_audited_with_the_peer_address():
    for host, path, headers in (("127.0.0.7", "/v1/page", ()), ("127.0.0.8", "/v1/page", (bearer("prometheus"),)),
                                ("127.0.0.9", "/metrics", ("Bearer ops." + "A" * 43,))):
        connection = connect(host)
        get(path, *headers, on=connection)
        connection.close()
    logged(r"user=\? address=127.0.0.7:\d+ what=http_get name=/v1/page result=EDENIED left_out=0 source=admin_port")
    logged(r"user=prometheus address=127.0.0.8:\d+ what=http_get name=/v1/page result=EDENIED .*operator permission")
    logged(r"user=ops address=127.0.0.9:\d+ what=hello name=- result=EDENIED .*source=admin_port "
           r"cause=.unknown or revoked token")


@check
def the_page_shows_the_other_members():
    def all_answer():
        return all("figures" in member for member in json.loads(get("/v1/page", bearer("ops")).text)["members"])
    until(all_answer, HANG_SECONDS, "a member has no figures")


@check
def revocation_applies_to_an_open_connection():
    vxc("user", "add", "temporary", "--grant", "monitor", "--token-out", "temporary")
    until(lambda: get("/metrics", bearer("temporary")).status == 200, HANG_SECONDS, "the user is not known")
    connection = connect()
    assert get("/metrics", bearer("temporary"), on=connection).status == 200
    for change, status in ((("--grant", "read:bank"), 403), (("--revoke",), 401)):
        vxc("user", "set", "temporary", *change)
        until(lambda status=status: get("/metrics", bearer("temporary")).status == status, HANG_SECONDS,
              "this member has not applied the change")
        assert get("/metrics", bearer("temporary"), on=connection).status == status


@check
def a_flood_displaces_only_its_own_connections():
    scraper, probe = connect("127.0.0.2"), connect("127.0.0.3")
    assert get("/metrics", bearer("prometheus"), on=scraper).status == 200
    flood = []
    for _ in range(6):
        flood += [socket.create_connection(("127.0.0.1", PORT), HANG_SECONDS, ("127.0.0.2", 0)) for _ in range(100)]
        assert get("/livez").status == 200  # accepted after the flood
        assert get("/livez", on=probe).status == 200
        assert get("/metrics", bearer("prometheus"), on=scraper).status == 200
    for one in flood:
        one.close()


@check
def metrics_need_no_primary():
    for pid in OTHERS:
        os.kill(pid, signal.SIGKILL)
    until(lambda: "no known primary" in get("/readyz").text, HANG_SECONDS, "there is still a primary")
    assert "\nvxc_up " in get("/metrics", bearer("prometheus")).text
    assert get("/metrics", "Bearer prometheus." + "A" * 43).status == 401


finish()
