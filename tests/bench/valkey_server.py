"""One Valkey server on loopback, with the methods of programs.Vxcd that a comparison needs."""
import json
import os
import shutil
import socket
import subprocess
from typing import Any

from programs import BenchError, cpu_seconds, free_ports, option_words, output_of, pinned, quiesce, spawn, until

OPERATIONS = {"map-put": "put", "map-get": "get", "counter-add": "add"}  # of vxc bench, and of valkey_load
FILL_BYTES, FILL_PIPELINE_MAX = 2 << 20, 1024  # in flight on each connection


class Valkey:
    """Has the default configuration, except that it calls fsync before each reply and saves no RDB files."""

    def __init__(self, ctx: Any, cores: str | None = None, certificates: str | None = None) -> None:
        """`certificates`: a node's directory from `vxc cert init`, which adds a TLS port."""
        self.ctx, self.data = ctx, os.path.join(ctx.work, "valkey")
        os.makedirs(self.data)
        self.port, self.tls_port = free_ports(2)
        options = {"bind": "127.0.0.1", "port": self.port, "dir": self.data, "appendonly": "yes",
                   "appendfsync": "always", "save": ""}
        if certificates:
            options |= {"tls_port": self.tls_port, "tls_auth_clients": "no",
                        "tls_cert_file": os.path.join(certificates, "tls.crt"),
                        "tls_key_file": os.path.join(certificates, "tls.key")}
        with open(self.data + ".log", "w", encoding="utf-8") as log:
            self.process = spawn(pinned([os.path.join(ctx.valkey, "valkey-server"), *option_words(options)], cores),
                                 stdout=log, stderr=subprocess.STDOUT)
        until(self._is_ready, 20, "valkey-server to start")

    @property
    def pid(self) -> int:
        return self.process.pid

    def _is_ready(self) -> bool:
        if self.process.poll() is not None:
            with open(self.data + ".log", encoding="utf-8") as log:
                raise BenchError("valkey-server exited with status %d: %s"
                                 % (self.process.returncode, log.read()[-500:].strip()))
        try:
            return self._request("PING") == "PONG"
        except OSError:
            return False

    def _request(self, command: str) -> str:
        with socket.create_connection(("127.0.0.1", self.port), timeout=120) as connection:
            connection.sendall(command.encode() + b"\r\n")
            with connection.makefile("rb") as reply:
                line = reply.readline().decode().rstrip()
                if line.startswith("-"):
                    raise BenchError("Valkey: %s: %s" % (command, line[1:]))
                return reply.read(int(line[1:])).decode() if line.startswith("$") else line[1:]

    def _info(self, section: str) -> dict[str, str]:
        return dict(line.split(":", 1) for line in self._request("INFO " + section).splitlines() if ":" in line)

    def commands_total(self) -> int:
        return int(self._info("stats")["total_commands_processed"])

    def key_count(self) -> int:
        return int(self._request("DBSIZE"))

    def cpu_seconds(self) -> float:
        """Includes the child processes that have rewritten the append-only file and exited."""
        cpu = self._info("cpu")
        return cpu_seconds(self.pid) + float(cpu["used_cpu_user_children"]) + float(cpu["used_cpu_sys_children"])

    def has_background_work(self) -> bool:
        persistence = self._info("persistence")
        return persistence["aof_rewrite_in_progress"] != "0" or persistence["aof_rewrite_scheduled"] != "0"

    def load_command(self, op: str, cores: str | None = None, **options: Any) -> list[str]:
        """Takes the operations and options of `vxc bench`."""
        endpoint = "127.0.0.1:%d" % (self.tls_port if "tls" in options else self.port)
        return pinned([self.ctx.program("test-programs/valkey_load"), "--endpoints", endpoint, "--op", OPERATIONS[op],
                       *option_words(options)], cores)

    def load(self, op: str, **options: Any) -> dict[str, Any]:
        return json.loads(output_of(self.load_command(op, **options)))

    def fill(self, keys: int, value_size: int) -> None:
        self.load("map-put", fill=True, connections=8, pipeline=min(FILL_PIPELINE_MAX, FILL_BYTES // value_size),
                  keys=keys, value_size=value_size)
        quiesce(self)

    def fill_counters(self, count: int) -> None:
        self.load("counter-add", fill=True, keys=count)
        quiesce(self)

    def remove(self) -> None:
        self.process.terminate()
        self.process.wait(timeout=120)
        shutil.rmtree(self.data, ignore_errors=True)
