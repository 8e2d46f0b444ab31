package io.bop.vxc.vertx.config;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.Paths;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.UnaryOperator;

/** Detects a container, and the storage that is lost with it. It reads only local files. */
final class Container {
    /** Set by Kubernetes, ECS, Cloud Run, Azure Container Apps, Nomad, Cloud Foundry, Heroku and Fly.io. */
    private static final List<String> ORCHESTRATOR_VARIABLES = Arrays.asList("KUBERNETES_SERVICE_HOST",
            "ECS_CONTAINER_METADATA_URI_V4", "ECS_CONTAINER_METADATA_URI", "K_SERVICE", "CONTAINER_APP_NAME",
            "NOMAD_ALLOC_ID", "CF_INSTANCE_GUID", "DYNO", "FLY_MACHINE_ID");
    /** Created by Docker, Podman or CRI-O, and Kubernetes. */
    private static final List<String> FILES = Arrays.asList(".dockerenv", "run/.containerenv",
            "var/run/secrets/kubernetes.io");
    private static final List<String> IMAGE_FILE_SYSTEMS = Arrays.asList("overlay", "fuse.fuse-overlayfs", "aufs");

    private final UnaryOperator<String> environment;
    private final Path root;

    /** @param root the root directory, which tests replace */
    Container(UnaryOperator<String> environment, Path root) {
        this.environment = environment;
        this.root = root;
    }

    /** Describes the directory's storage if it is deleted with the container; otherwise returns null. */
    String temporaryStorage(Path directory) {
        Mount mount = exists() ? mountOf(realPath(directory)) : null;
        return mount == null ? null : mount.temporaryStorage();
    }

    /** Whether this process runs in a container. Podman and systemd-nspawn set the variable "container". */
    boolean exists() {
        if (isOrchestrated() || isSet("container")
                || FILES.stream().anyMatch(file -> Files.exists(root.resolve(file)))) {
            return true;
        }
        Mount top = mountOf("/");
        return top != null && top.isImage();
    }

    /** Whether a platform replaces the container whenever it sees fit. */
    boolean isOrchestrated() {
        return ORCHESTRATOR_VARIABLES.stream().anyMatch(this::isSet);
    }

    private boolean isSet(String variable) {
        String value = environment.apply(variable);
        return value != null && !value.isEmpty();
    }

    /** The directory and its parents may not exist yet. */
    private static String realPath(Path data) {
        try {
            return Files.exists(data) || data.getParent() == null ? data.toRealPath().toString()
                    : Paths.get(realPath(data.getParent())).resolve(data.getFileName()).toString();
        } catch (IOException e) {
            return data.toString();
        }
    }

    /** Returns the mount that holds the path, or null if it is unknown. */
    private Mount mountOf(String path) {
        Mount found = null;
        for (Mount mount : mounts()) {
            boolean holds = mount.point.equals("/") || (path + "/").startsWith(mount.point + "/");
            if (holds && (found == null || mount.point.length() >= found.point.length())) {
                found = mount;
            }
        }
        return found;
    }

    private List<Mount> mounts() {
        List<Mount> mounts = new ArrayList<>();
        try {
            for (String line : new String(Files.readAllBytes(root.resolve("proc/self/mountinfo")), UTF_8).split("\n")) {
                List<String> fields = Arrays.asList(line.split(" "));
                int separator = fields.indexOf("-");
                if (separator > 4 && separator + 1 < fields.size()) {
                    mounts.add(new Mount(fields.get(3), fields.get(4), fields.get(separator + 1)));
                }
            }
        } catch (IOException e) {
            // Without /proc, nothing is known about volumes.
        }
        return mounts;
    }

    /** A line of /proc/self/mountinfo; see proc(5). */
    private static final class Mount {
        private final String source; // the mounted directory, within its file system
        private final String point;
        private final String type;

        Mount(String source, String point, String type) {
            this.source = source;
            this.point = point.replace("\\040", " ").replace("\\011", "\t").replace("\\134", "\\");
            this.type = type;
        }

        boolean isImage() {
            return point.equals("/") && IMAGE_FILE_SYSTEMS.contains(type);
        }

        /** Describes storage that is certain to be deleted with the container or pod; null for any other. */
        String temporaryStorage() {
            return isImage() ? "in the container's own file system"
                    : source.contains("/kubernetes.io~empty-dir/") ? "in an emptyDir volume"
                    : type.equals("tmpfs") || type.equals("ramfs") ? "in memory (" + type + ")"
                    : null;
        }
    }
}
