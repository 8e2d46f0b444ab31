package io.bop.vxc.tls;

import java.io.IOException;
import java.util.Arrays;

/** Files with certificates. They are parsed only when they change, because decrypting a store is slow. */
abstract class TlsSource implements Latest.Source<TlsFiles> {
    /** Bytes of a file: several times the list of all public authorities. */
    static final int FILE_SIZE_MAX = 1 << 20;

    private byte[][] contents;
    private TlsFiles parsed; // null: they are malformed …
    private IOException failure; // … for this reason

    /** The contents of the files; {@code null} for an optional one that is absent. */
    abstract byte[][] load() throws IOException;

    /** @throws IOException names the file and what is wrong with it */
    abstract TlsFiles parse(byte[][] loaded) throws IOException;

    @Override
    public TlsFiles read(TlsFiles before) throws IOException {
        byte[][] loaded = load();
        if (!Arrays.deepEquals(loaded, contents)) {
            parsed = null;
            contents = null;
            try {
                parsed = parse(loaded);
            } catch (IOException e) {
                failure = e;
            }
            contents = loaded;
        }
        if (parsed == null) {
            throw failure;
        }
        if (before != null && parsed != before) {
            parsed.checkReplaces(before); // each time, because a certificate may have become valid
        }
        return parsed;
    }
}
