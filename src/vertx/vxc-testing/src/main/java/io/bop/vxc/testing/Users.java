package io.bop.vxc.testing;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** An operator who manages the users of a cluster with vxc. */
public final class Users {
    private final Path directory;
    private final List<String> options;
    private int issued;

    /** @param options by which vxc reaches the cluster as an operator */
    public Users(Path directory, String... options) {
        this.directory = directory;
        this.options = Arrays.asList(options);
    }

    public void vxc(String... words) {
        List<String> all = new ArrayList<>(Arrays.asList("-q", "--timeout", Wait.HANG_MS + "ms"));
        all.addAll(options);
        all.addAll(Arrays.asList(words));
        Vxc.run(all.toArray(new String[0]));
    }

    /** Returns the file with the new user's token. */
    public Path add(String name, String grant) {
        Path token = nextFile();
        vxc("user", "add", name, "--grant", grant, "--token-file", token.toString());
        return token;
    }

    /** Revokes the user's tokens. Returns another file, with a new one. */
    public Path revoke(String name) {
        Path token = nextFile();
        vxc("user", "set", name, "--revoke", "--token-file", token.toString());
        return token;
    }

    /** Replaces all grants of the user. */
    public void grant(String name, String grant) {
        vxc("user", "set", name, "--grant", grant);
    }

    /** Delivers a renewed credential in one step. */
    public static void install(Path renewed, Path target) {
        try {
            Files.move(renewed, target, StandardCopyOption.ATOMIC_MOVE);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private Path nextFile() {
        return directory.resolve("token-" + ++issued);
    }
}
