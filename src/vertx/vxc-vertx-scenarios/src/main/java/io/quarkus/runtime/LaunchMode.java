package io.quarkus.runtime;

/** Stands in for Quarkus, which needs Java 17 and Vert.x 4. The Quarkus example tests the real dev mode. */
public enum LaunchMode {
    NORMAL, DEVELOPMENT;

    private static volatile LaunchMode current = NORMAL;

    public static LaunchMode current() {
        return current;
    }

    public static void set(LaunchMode mode) {
        current = mode;
    }
}
