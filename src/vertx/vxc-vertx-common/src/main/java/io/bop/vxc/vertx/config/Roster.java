package io.bop.vxc.vertx.config;

import io.bop.vxc.SessionInfo;
import io.bop.vxc.VxcCluster;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * A Vert.x node's entry in the list of those that use a {@link ManagedServer}: a locked file named by its node id.
 *
 * <p>A server that stops with a killed JVM has no time to expire that JVM's sessions, and grants them a full timeout
 * when it starts again. The restarted application would meet its own dead consumers and locks. An entry without a lock
 * proves that its node is gone, so the next node expires those sessions before it joins. Sessions of other clients,
 * which may be alive and rely on their timeout, are left alone. Without this class, the sessions merely expire later,
 * so its failures are ignored.
 *
 * <p>The methods are called in the order of their declaration. All but {@link #expireDeparted} block.
 *
 * @hidden
 */
public final class Roster implements AutoCloseable {
    private static final String UNFINISHED = ".new";

    private final Path directory;
    private final Set<String> departed = new HashSet<>();
    private LockFile own; // null: it could not be created

    /** Adds a node to the server's list, and finds the nodes that are gone. */
    public Roster(ManagedServer server, String nodeId) {
        directory = new NodeFiles(server.directory()).roster;
        try {
            Files.createDirectories(directory, Directories.PRIVATE_EXECUTABLE);
            Path unfinished = directory.resolve(nodeId + UNFINISHED);
            own = LockFile.open(unfinished);
            if (own.tryLockAll()) { // before others can see it under its name
                Files.move(unfinished, directory.resolve(nodeId), StandardCopyOption.ATOMIC_MOVE);
            }
        } catch (IOException e) {
            // The disk may be full, which does not prevent the next step.
        }
        try {
            findDeparted(nodeId);
        } catch (IOException e) {
            // See above.
        }
    }

    private void findDeparted(String ownId) throws IOException {
        try (DirectoryStream<Path> entries = Files.newDirectoryStream(directory)) {
            for (Path entry : entries) {
                String id = entry.getFileName().toString();
                if (!id.equals(ownId) && !id.endsWith(UNFINISHED)) {
                    try (LockFile file = LockFile.open(entry)) {
                        if (!file.isLocked()) {
                            departed.add(id);
                        }
                    }
                }
            }
        }
    }

    /** Expires the sessions of the nodes that are gone, which requires the admin permission. Never fails. */
    public CompletionStage<Void> expireDeparted(VxcCluster cluster) {
        if (departed.isEmpty()) {
            return CompletableFuture.completedFuture(null);
        }
        return cluster.sessions()
                .thenCompose(sessions -> CompletableFuture.allOf(sessions.stream().filter(this::isDeparted)
                        .map(each -> cluster.expireSession(each.session()).toCompletableFuture())
                        .toArray(CompletableFuture<?>[]::new)))
                .exceptionally(failure -> null);
    }

    /** Lock sessions are named by the node id. A manager that joins again reuses its id, but is connected. */
    private boolean isDeparted(SessionInfo session) {
        return !session.isConnected() && (departed.contains(session.nodeId()) || departed.contains(session.name()));
    }

    /** Removes the entries of the nodes that are gone. */
    public void removeDeparted() {
        departed.forEach(id -> directory.resolve(id).toFile().delete());
    }

    /** Marks this node as gone. Its entry remains, because it may have been unable to close its sessions. */
    @Override
    public void close() {
        try {
            if (own != null) {
                own.close();
            }
        } catch (IOException e) {
            // The lock ends with the JVM.
        }
    }
}
