package io.bop.vxc.vertx.config;

import static java.util.Collections.singletonList;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bop.vxc.testing.Bundle;
import io.vertx.core.json.JsonObject;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.Paths;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

class DirectoriesTest {
    @TempDir
    private Path top;
    private Path temporary;
    private final Map<String, String> environment = new HashMap<>();
    private final Map<String, String> properties = new HashMap<>();
    private final List<String> warnings = new ArrayList<>();

    @BeforeEach
    void haveNoHome() throws IOException {
        temporary = Files.createDirectory(top.resolve("tmp"));
        properties.put("java.io.tmpdir", temporary.toString());
        properties.put("user.home", "?");
    }

    private Path data(JsonObject server) throws IOException {
        BundledNode program = new Bundle(top.resolve("node.jar"), new byte[1]).onClassPath(BundledNode::find);
        return new Directories(environment::get, properties::get,
                () -> new RuntimeEnvironment(environment::get, properties::get, top, () -> false))
                .data(new ServerConfig(server, program), warnings::add);
    }

    private Path data() throws IOException {
        return data(new JsonObject());
    }

    private void assertRejected(String reason) {
        String message = assertThrows(IOException.class, this::data).getMessage();
        assertTrue(message.contains(reason), message);
    }

    @Test
    void theStateDirectoryFollowsXdgThenHomeThenTheUserDatabase() throws IOException {
        properties.put("user.home", Files.createDirectory(top.resolve("passwd")).toString());
        assertEquals(top.resolve("passwd/.local/state/vertx-cluster/node"), data());
        environment.put("HOME", top.toString());
        environment.put("XDG_STATE_HOME", "relative");
        assertEquals(top.resolve(".local/state/vertx-cluster/node"), data());
        environment.put("XDG_STATE_HOME", top.resolve("state").toString());
        assertEquals(top.resolve("state/vertx-cluster/node"), data());
        assertTrue(Directories.isPrivate(data().getParent()));
        assertEquals(top.resolve("state/vertx-cluster/member-7400"), data(new JsonObject().put("discover", "a")));
        assertEquals(0, warnings.size());
    }

    @Test
    void macOsAndWindowsHaveTheirOwnDirectories() throws IOException {
        Directories directories = new Directories(environment::get, properties::get);
        properties.put("user.home", top.toString());
        properties.put("os.name", "Mac OS X");
        assertEquals(top.resolve("Library/Application Support/vertx-cluster/node"), data());
        assertEquals(top.resolve("Library/Caches/vertx-cluster"), directories.cache());
        properties.put("os.name", "Windows 11");
        environment.put("HOME", temporary.toString());
        assertEquals(top.resolve("AppData/Local/vertx-cluster/node"), data());
        environment.put("LOCALAPPDATA", top.resolve("local").toString());
        assertEquals(top.resolve("local/vertx-cluster/node"), data());
        assertEquals(top.resolve("local/vertx-cluster"), directories.cache());
        environment.put("XDG_STATE_HOME", top.resolve("state").toString());
        assertEquals(top.resolve("state/vertx-cluster/node"), data());
    }

    @Test
    void withoutAHomeOnlyAPlainContainerUsesTheTemporaryDirectory() throws IOException {
        assertRejected("the home directory \"?\" does not exist; set server.directory");
        environment.put("HOME", top.toString());
        Files.createFile(top.resolve(".local"));
        assertRejected(".local is not a writable directory");
        environment.put("container", "podman");
        assertEquals(Directories.personal(temporary).resolve("node"), data());
        assertThrows(IOException.class, () -> data(new JsonObject().put("discover", "a")));
        environment.put("KUBERNETES_SERVICE_HOST", "127.0.0.1");
        assertRejected("needs a persistent data directory");
        environment.put("CI", "true");
        assertEquals(Directories.personal(temporary).resolve("node"), data());
        assertEquals(0, warnings.size());
    }

    @Test
    void aServiceWithoutAHomeUsesItsStateDirectoryAndStaysThere() throws IOException {
        environment.put("container", "podman");
        environment.put("STATE_DIRECTORY", top.resolve("shop") + File.pathSeparator + top.resolve("other"));
        assertEquals(top.resolve("shop/vertx-cluster/member-7400"), data(new JsonObject().put("discover", "a")));
        assertEquals(top.resolve("shop/vertx-cluster/node"), Files.createDirectory(data()));
        environment.put("HOME", top.toString());
        assertEquals(top.resolve("shop/vertx-cluster/node"), data());
    }

    @Test
    void existingDataIsFoundInTheTemporaryAndHomeDirectories() throws IOException {
        Path old = Files.createDirectory(Directories.createPrivate(Directories.personal(temporary)).resolve("node"));
        environment.put("STATE_DIRECTORY", top.resolve("shop").toString());
        assertEquals(old, data());
        assertTrue(warnings.get(0).contains("move it"), warnings::toString);
        environment.put("HOME", top.toString());
        assertEquals(top.resolve(".local/state/vertx-cluster/node"), data());
    }

    @Test
    @EnabledOnOs(value = OS.LINUX, disabledReason = "mount points are Linux paths")
    void aDeployedMemberRejectsTheContainersFileSystemUnlessItWasChosenOrHasData() throws IOException {
        Files.write(Files.createDirectories(top.resolve("proc/self")).resolve("mountinfo"),
                singletonList("1 0 0:1 / / rw - overlay overlay rw"));
        properties.put("vertx.hazelcast.config", "production.xml");
        environment.put("HOME", top.toString());
        JsonObject member = new JsonObject().put("discover", "a");
        String message = assertThrows(IOException.class, () -> data(member)).getMessage();
        assertTrue(message.contains("in the container's own file system; mount a volume"), message);
        assertEquals(top.resolve("chosen"), data(member.copy().put("directory", top + "/chosen")));
        assertEquals(Files.createDirectory(top.resolve(".local/state/vertx-cluster/member-7400")), data(member));
    }

    @Test
    @DisabledOnOs(value = OS.WINDOWS, disabledReason = "files have no mode")
    void aDirectoryThatOthersControlIsRejected() throws IOException {
        environment.put("container", "podman");
        Path personal = Directories.personal(temporary);
        Files.createSymbolicLink(personal, top);
        assertRejected("is a symbolic link");
        Files.delete(personal);
        Files.setPosixFilePermissions(Files.createDirectory(personal), PosixFilePermissions.fromString("rwxrwxrwx"));
        assertRejected("is accessible to other users (rwxrwxrwx)");
        Path foreign = Paths.get("/");
        if (Files.getAttribute(personal, "unix:uid").equals(0)) {
            foreign = Files.setAttribute(personal, "unix:uid", 12_345);
        }
        Path owned = foreign;
        assertTrue(assertThrows(IOException.class, () -> Directories.createPrivate(owned)).getMessage()
                .contains("belongs to another user"));
    }

    @Test
    @DisabledOnOs(value = OS.WINDOWS, disabledReason = "creating a symbolic link needs a privilege")
    void aSymbolicLinkToADataDirectoryLeadsToTheSameLockFile() throws IOException {
        Path real = Files.createDirectory(top.resolve("real")).toRealPath();
        Path link = Files.createSymbolicLink(top.resolve("link"), real);
        assertEquals(real, data(new JsonObject().put("directory", link.toString())));
    }

    @Test
    void onlyAbandonedTemporaryDirectoriesAreRemoved() throws IOException {
        JsonObject throwaway = new JsonObject().putNull("directory");
        NodeFiles abandoned = new NodeFiles(data(throwaway));
        NodeFiles owned = new NodeFiles(data(throwaway));
        NodeFiles starting = new NodeFiles(data(throwaway));
        Files.createFile(abandoned.ownerLock);
        Files.createFile(abandoned.log);
        Files.createFile(starting.ownerLock);
        try (Ownership owner = new Ownership(owned.ownerLock)) {
            assertTrue(owner.tryOwn());
            Files.createFile(owned.log);
            data(throwaway);
        }
        assertFalse(Files.exists(abandoned.data.getParent()));
        assertTrue(Files.exists(owned.log));
        assertTrue(Files.exists(starting.ownerLock));
    }
}
