"""tunnel.py PORT TARGET_PORT: forwards TCP on loopback. SIGUSR1 releases the port but keeps the connections."""
import asyncio
import signal
import sys


async def copy(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    try:
        while data := await reader.read(65536):
            writer.write(data)
            await writer.drain()
    finally:
        writer.close()


async def forward(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    target_reader, target_writer = await asyncio.open_connection("127.0.0.1", sys.argv[2])
    await asyncio.gather(copy(reader, target_writer), copy(target_reader, writer), return_exceptions=True)


async def main() -> None:
    server = await asyncio.start_server(forward, "127.0.0.1", int(sys.argv[1]))
    release = asyncio.Event()
    asyncio.get_running_loop().add_signal_handler(signal.SIGUSR1, release.set)
    print("ready", flush=True)
    await release.wait()
    server.close()
    print("released", flush=True)
    await asyncio.Event().wait()


asyncio.run(main())
