"""relay.py HOST:PORT MODE [COMMAND…]: relays one client to a node, and interferes with its first user_set.

Prints its own endpoint. drop-reply: the request is applied, and the connection breaks before the reply.
run-first: COMMAND runs before the request is passed on.
run-before-resume: the same for its first session_resume. The client does not learn the node's own address.
"""
import asyncio
import struct
import sys

HEADER = struct.Struct("<IIBBHI")
SESSION_RESUME, MEMBER_LIST, USER_SET = 122, 270, 283
TARGET = SESSION_RESUME if sys.argv[2] == "run-before-resume" else USER_SET


async def read_frame(reader: asyncio.StreamReader) -> tuple[int, int, bytes]:
    head = await reader.readexactly(HEADER.size)
    _, size, _, _, kind, request_id = HEADER.unpack(head)
    return kind, request_id, head + await reader.readexactly(size - HEADER.size)


async def relay(client_reader: asyncio.StreamReader, client_writer: asyncio.StreamWriter) -> None:
    host, port = sys.argv[1].rsplit(":", 1)
    node_reader, node_writer = await asyncio.open_connection(host, port)
    first: list[int] = []

    async def requests() -> None:
        while True:
            kind, request_id, frame = await read_frame(client_reader)
            if kind == MEMBER_LIST and TARGET == SESSION_RESUME:
                continue
            if kind == TARGET and not first:
                first.append(request_id)
                if sys.argv[2] != "drop-reply":
                    await (await asyncio.create_subprocess_exec(*sys.argv[3:])).wait()
            node_writer.write(frame)

    async def replies() -> None:
        while True:
            _, request_id, frame = await read_frame(node_reader)
            if sys.argv[2] == "drop-reply" and request_id in first:
                client_writer.close()
                return
            client_writer.write(frame)

    await asyncio.gather(requests(), replies(), return_exceptions=True)


async def main() -> None:
    server = await asyncio.start_server(relay, "127.0.0.1", 0)
    print(f"127.0.0.1:{server.sockets[0].getsockname()[1]}", flush=True)
    await server.serve_forever()


asyncio.run(main())
