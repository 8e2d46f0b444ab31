package io.bop.vxc.vertx.config;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bop.vxc.testing.Bundle;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

class BundledProgramTest {
    private static final byte[] PROGRAM = {1, 2, 3};

    @TempDir
    private Path top;
    private final List<String> warnings = new ArrayList<>();

    private BundledProgram bundled(byte[] program) {
        return programOf(new Bundle(top.resolve(program[0] + ".jar"), program));
    }

    /** The native program on Linux, and the jar elsewhere. */
    private static BundledProgram programOf(Bundle bundle) {
        BundledNode node = bundle.onClassPath(BundledNode::find);
        return node.program(!node.hasNativeProgram());
    }

    private Path unpack(BundledProgram program, String configured) throws IOException {
        Directories directories = new Directories(
                name -> name.equals("XDG_CACHE_HOME") ? top.resolve("cache").toString() : null,
                name -> top.resolve("tmp").toString());
        return program.unpack(configured, top.resolve("data.bin"), directories, warnings::add);
    }

    /** Replaces a directory with a file. */
    private void block(String name) throws IOException {
        Directories.removeTree(top.resolve(name));
        Files.createFile(top.resolve(name));
    }

    @Test
    void anIntactCopyIsReusedAndADamagedOneReplaced() throws IOException {
        Path file = unpack(bundled(PROGRAM), null);
        assertEquals(top.resolve("data.bin"), file.getParent());
        assertEquals("vxcd-039058c6f2c0cb49", file.getFileName().toString().replace(".jar", ""));
        assertTrue(Files.isExecutable(file) || !Platform.POSIX);
        Path link = Files.createLink(top.resolve("link"), file);
        assertTrue(Files.isSameFile(link, unpack(bundled(PROGRAM), null)));
        Files.write(file, new byte[] {1, 2, 4});
        Files.write(file.resolveSibling("partial"), new byte[1]);
        assertArrayEquals(PROGRAM, Files.readAllBytes(unpack(bundled(PROGRAM), null)));
        assertFalse(Files.exists(file.resolveSibling("partial")));
    }

    @Test
    @DisabledOnOs(value = OS.WINDOWS, disabledReason = "files have no mode")
    void afterFsGroupTheDirectoryIsPrivateAgainAndTheProgramIsANewFile() throws IOException {
        Path file = unpack(bundled(PROGRAM), null);
        Path retained = Files.createLink(top.resolve("retained"), file); // as by another member of the group
        Files.setAttribute(file.getParent(), "unix:mode", 02770);
        Files.setAttribute(file, "unix:mode", 0770);
        assertEquals(file, unpack(bundled(PROGRAM), null));
        assertEquals(0700, (Integer) Files.getAttribute(file.getParent(), "unix:mode") & 0777);
        Files.write(retained, new byte[1]);
        assertArrayEquals(PROGRAM, Files.readAllBytes(file));
    }

    @Test
    @DisabledOnOs(value = OS.WINDOWS, disabledReason = "creating a symbolic link needs a privilege")
    void aSymbolicLinkToAnIntactCopyIsReplaced() throws IOException {
        Path file = unpack(bundled(PROGRAM), null);
        Files.createSymbolicLink(file, Files.move(file, top.resolve("elsewhere")));
        assertFalse(Files.isSymbolicLink(unpack(bundled(PROGRAM), null)));
    }

    @Test
    void aProcessThatIsPausedWhileItUnpacksBlocksNobody() throws IOException {
        Path directory = Directories.createPrivate(top.resolve("data.bin"));
        try (LockFile paused = LockFile.open(directory.resolve("lock"))) {
            assertTrue(paused.tryLockAll());
            Path partial = Files.createFile(directory.resolve("partial"));
            assertEquals(directory, unpack(bundled(PROGRAM), null).getParent());
            assertTrue(Files.exists(partial));
        }
    }

    @Test
    void aJarIsNotUnpackedWhereJavaCannotRunIt() throws IOException {
        BundledProgram jar = new Bundle(top.resolve("node.jar"), PROGRAM).onClassPath(BundledNode::find).program(true);
        assertEquals(top.resolve("data.bin"), unpack(jar, top.resolve("wow!").toString()).getParent());
        assertTrue(warnings.get(0).contains("Java cannot run a jar"), warnings::toString);
    }

    @Test
    void oldBuildsAreRemoved() throws IOException {
        for (byte build = 0; build < 10; build++) {
            assertTrue(Files.exists(unpack(bundled(new byte[] {build}), null)));
        }
        assertEquals(BundledProgram.BUILDS_KEPT,
                top.resolve("data.bin").toFile().list((parent, name) -> !name.equals("lock")).length);
    }

    @Test
    void aResourceWithAnotherHashIsNotInstalled() {
        BundledProgram program = programOf(new Bundle(top.resolve("node.jar"), PROGRAM, String.format("%064d", 0)));
        String message = assertThrows(IOException.class, () -> unpack(program, null)).getMessage();
        assertTrue(message.matches(".*/vxcd(.jar)? does not match its checksum.*"), message);
        assertArrayEquals(new String[] {"lock"}, top.resolve("data.bin").toFile().list());
    }

    @Test
    void theDirectoriesAreTriedInOrderAndAllReasonsAreReported() throws IOException {
        BundledProgram program = bundled(PROGRAM);
        String configured = top.resolve("configured").toString();
        String[] names = {"configured", "data.bin", "cache", "tmp"};
        for (String name : names) {
            Path file = unpack(program, configured);
            assertTrue(file.startsWith(top.resolve(name)), file::toString);
            block(name);
        }
        assertEquals(3, warnings.size());
        assertTrue(warnings.get(0).startsWith("cannot use server.unpackDirectory"), warnings.get(0));
        String[] lines = assertThrows(IOException.class, () -> unpack(program, configured)).getMessage().split("\n");
        for (int i = 0; i < names.length; i++) {
            String reason = Platform.POSIX ? "not a directory" : "directory";
            assertTrue(lines[i + 1].matches("(?i) +\\Q" + top.resolve(names[i]) + "\\E.*" + reason + ".*"),
                    lines[i + 1]);
        }
    }
}
