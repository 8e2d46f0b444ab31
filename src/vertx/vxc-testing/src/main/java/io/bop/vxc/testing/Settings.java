package io.bop.vxc.testing;

/** Seeds and sizes of tests. The defaults are fixed; the soak tier overrides them through the environment. */
public final class Settings {
    private Settings() {
    }

    /** Prints and returns the seed for a randomized test. */
    public static long seed() {
        int seed = number("VXC_TEST_SEED", 1);
        System.out.println("# VXC_TEST_SEED=" + seed);
        return seed;
    }

    /** Returns the value of an environment variable, or the default if it is unset or empty. */
    public static int number(String variable, int defaultValue) {
        String value = System.getenv(variable);
        return value == null || value.isEmpty() ? defaultValue : Integer.parseInt(value);
    }
}
