package io.bop.vxc.net;

/** The token and the TLS files of a client, which may be replaced while it runs. */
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

    /** Why the files could not be used when they were last read; "" if they could. */
    default String problem() {
        return "";
    }

    /** The cluster has denied the current ones, so a replacement is held to fewer conditions. */
    default void denied() {
    }
}
