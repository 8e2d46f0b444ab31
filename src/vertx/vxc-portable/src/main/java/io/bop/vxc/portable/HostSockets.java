package io.bop.vxc.portable;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.SelectableChannel;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.channels.UnsupportedAddressTypeException;
import java.util.HashMap;
import java.util.Iterator;
import java.util.Map;

/** The module "sockets" of host.h. Only the event loop uses it, except for {@link #interrupt}. */
final class HostSockets implements Host_Sockets {
    private static final int READABLE = 1;
    private static final int WRITABLE = 2;
    private static final int BACKLOG = 1024;
    /** Bytes per system call. */
    private static final int CHUNK_SIZE = 256 << 10;

    private final PagedMemory memory;
    private final HostThreads threads;
    private final Selector selector = Selector.open();
    private final Map<Integer, SelectionKey> sockets = new HashMap<>();
    private final byte[] chunk = new byte[CHUNK_SIZE];
    private int lastId;
    private boolean selecting;

    HostSockets(PagedMemory memory, HostThreads threads) throws IOException {
        this.memory = memory;
        this.threads = threads;
    }

    private int register(SelectableChannel channel) throws IOException {
        do {
            lastId = lastId + 1 & Integer.MAX_VALUE;
        } while (sockets.containsKey(lastId));
        sockets.put(lastId, channel.configureBlocking(false).register(selector, 0));
        return lastId;
    }

    private SelectableChannel channel(int id) {
        return sockets.get(id).channel();
    }

    @Override
    public int open() {
        try {
            return register(ServerSocketChannel.open());
        } catch (IOException e) {
            return -Errno.of(e);
        }
    }

    @Override
    public int listen(int id, int address) {
        try {
            InetAddress host = InetAddress.getByAddress(memory.readBytes(address + 8, memory.readInt(address)));
            ((ServerSocketChannel) channel(id)).bind(new InetSocketAddress(host, memory.readInt(address + 4)), BACKLOG);
            return 0;
        } catch (IOException e) {
            return -Errno.of(e);
        } catch (UnsupportedAddressTypeException e) {
            return -Errno.EADDRNOTAVAIL; // no IPv6
        }
    }

    @Override
    public int accept(int id) {
        SocketChannel socket = null;
        try {
            socket = ((ServerSocketChannel) channel(id)).accept();
            return socket == null ? -Errno.EAGAIN : register(socket.setOption(StandardSocketOptions.TCP_NODELAY, true));
        } catch (IOException e) {
            close(socket);
            return -Errno.of(e);
        }
    }

    @Override
    public int address(int id, int ofPeer, int out) {
        try {
            InetSocketAddress address = (InetSocketAddress) (ofPeer != 0
                    ? ((SocketChannel) channel(id)).getRemoteAddress()
                    : ((ServerSocketChannel) channel(id)).getLocalAddress());
            byte[] bytes = address.getAddress().getAddress();
            memory.writeI32(out, bytes.length);
            memory.writeI32(out + 4, address.getPort());
            memory.write(out + 8, bytes);
            return 0;
        } catch (IOException e) {
            return -Errno.ECONNRESET;
        }
    }

    @Override
    public int receive(int id, int address, int size) {
        try {
            int count = ((SocketChannel) channel(id)).read(ByteBuffer.wrap(chunk, 0, Math.min(size, CHUNK_SIZE)));
            memory.write(address, chunk, 0, Math.max(count, 0));
            return count == 0 ? -Errno.EAGAIN : Math.max(count, 0);
        } catch (IOException e) {
            return -Errno.ECONNRESET;
        }
    }

    @Override
    public int send(int id, int address, int size) {
        int part = Math.min(size, CHUNK_SIZE);
        memory.read(address, chunk, part);
        try {
            int count = ((SocketChannel) channel(id)).write(ByteBuffer.wrap(chunk, 0, part));
            return count == 0 ? -Errno.EAGAIN : count;
        } catch (IOException e) {
            return -Errno.ECONNRESET;
        }
    }

    @Override
    public void close(int id) {
        close(sockets.remove(id).channel());
    }

    private static void close(SelectableChannel channel) {
        try {
            if (channel != null) {
                channel.close();
            }
        } catch (IOException e) {
            return; // the socket is released in any case
        }
    }

    @Override
    public void watch(int id, int events, int handle) {
        SelectionKey key = sockets.get(id);
        int reads = key.channel().validOps() & (SelectionKey.OP_READ | SelectionKey.OP_ACCEPT);
        key.attach(handle);
        key.interestOps(((events & READABLE) != 0 ? reads : 0)
                | ((events & WRITABLE) != 0 ? SelectionKey.OP_WRITE : 0));
    }

    @Override
    public int select(int out, int capacity, int waitMs) {
        selecting = waitMs != 0;
        long context = threads.suspend();
        try {
            if (waitMs == 0 || !selector.selectedKeys().isEmpty()) {
                selector.selectNow();
            } else {
                selector.select(Math.max(waitMs, 0));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        threads.resume(context);
        selecting = false;
        int count = 0;
        // The keys beyond the capacity stay selected, so no socket can starve.
        for (Iterator<SelectionKey> keys = selector.selectedKeys().iterator(); count < capacity && keys.hasNext();) {
            SelectionKey key = keys.next();
            keys.remove();
            if (key.isValid()) {
                memory.writeI32(out + 8 * count, (Integer) key.attachment());
                memory.writeI32(out + 8 * count + 4,
                        (key.isReadable() || key.isAcceptable() ? READABLE : 0) | (key.isWritable() ? WRITABLE : 0));
                count++;
            }
        }
        return count;
    }

    /** A loop that is not selecting looks for events itself before it waits. */
    @Override
    public void interrupt() {
        if (selecting) {
            selecting = false;
            selector.wakeup();
        }
    }
}
