package io.bop.vxc.net;

/**
 * The token and the TLS files of a client, which may be replaced while it runs.
 *
 * @hidden
 */
public interface Credentials {
    /** For a client that has neither. */
    Credentials NONE = new Credentials() {
        @Override
        public long revision() {
            return 0;
        }

        @Override
        public byte[] token() {
            return null;
        }
    };

    /** Rereads the files. The result changes whenever one of them has new, usable contents. */
    long revision();

    /** The current token; {@code null} if none is configured. */
    byte[] token();

    /** Returns why the files were unusable when they were last read, or "" if they were usable. */
    default String problem() {
        return "";
    }

    /** Records that the cluster has denied the current credentials, so a replacement is validated less strictly. */
    default void denied() {
    }
}
