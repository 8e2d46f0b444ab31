package io.bop.vxc;

/** Selects what a scan returns: keys, values or both. */
public enum Rows {
    KEYS(1),
    VALUES(2),
    ENTRIES(3);

    final long number;

    Rows(long number) {
        this.number = number;
    }
}
