/* Error codes and error messages.
 *
 * A function that can fail returns 0 or a negative VXC_E… code. The numbers are those of the wire
 * protocol (docs/reference/protocol.md) and never change meaning. The accompanying message gives
 * the context and the cause. It is meant for humans and may change between releases, so do not
 * parse it. docs/reference/events.md and `vxc explain` describe each code and its remedy.
 */
#ifndef VXC_ERROR_H
#define VXC_ERROR_H

#ifdef __cplusplus
extern "C" {
#endif

enum vxc_error_code {
    VXC_OK = 0,
    VXC_EINVAL = -1,        /* invalid argument */
    VXC_ENOMEM = -2,        /* out of memory */
    VXC_EIO = -3,           /* input/output error */
    VXC_ENOSPC = -4,        /* disk full or quota reached; writes that add data are rejected */
    VXC_EBUSY = -5,         /* the server is temporarily overloaded; retry */
    VXC_ENOTFOUND = -6,     /* not found */
    VXC_EEXISTS = -7,       /* already exists */
    VXC_ECONFLICT = -8,     /* compare failed */
    VXC_EUNKNOWN = -9,      /* outcome unknown: the write was applied once or not at all */
    VXC_ETIMEOUT = -10,     /* no response by the deadline; a write may still take effect */
    VXC_ECANCELED = -11,    /* the client was freed, or the request was canceled */
    VXC_ENOTPRIMARY = -12,  /* not the primary */
    VXC_ENOQUORUM = -13,    /* no majority of the voters is reachable */
    VXC_ESESSION = -14,     /* session unknown or expired */
    VXC_ESECRET = -15,      /* wrong session secret */
    VXC_ESEQUENCE = -16,    /* stale sequence */
    VXC_ETOOBIG = -17,      /* a frame, key, name or value exceeds its size limit */
    VXC_EPROTO = -18,       /* malformed message */
    VXC_EVERSION = -19,     /* version not supported */
    VXC_EKIND = -20,        /* unknown message kind */
    VXC_ECRC = -21,         /* checksum mismatch */
    VXC_ECORRUPT = -22,     /* corrupt data */
    VXC_EFOREIGN = -23,     /* data of another node or cluster */
    VXC_ELOCKED = -24,      /* in use by another process */
    VXC_EREADONLY = -25,    /* read-only */
    VXC_EADDRINUSE = -26,   /* address in use */
    VXC_ECLOSED = -27,      /* no connection */
    VXC_ELIMIT = -28,       /* limit reached */
    VXC_ENOTHELD = -29,     /* lock not held */
    VXC_EQUEUED = -30,      /* the request is waiting in a lock's queue */
    VXC_ERESYNC = -31,      /* missed events are no longer retained; read the state again */
    VXC_EUNSUPPORTED = -32, /* not supported */
    VXC_EADDRESS = -33,     /* bad address */
    VXC_EDENIED = -34       /* authentication failed, or permission denied */
};

#define VXC_ERROR_TEXT_MAX 512 /* bytes, including the terminating NUL */

/* Error details, owned by the caller. A function fills it in on failure and leaves it unchanged on
 * success. Every function that takes one also accepts NULL. */
struct vxc_error {
    int code;                      /* the function's return value */
    char text[VXC_ERROR_TEXT_MAX]; /* a single line, without a newline */
};

/* Returns a short description of a code ("no space"), or "unknown error" for an undefined code.
 * Thread-safe. */
const char *vxc_strerror(int code);
/* Returns the name of a code without its prefix ("ENOSPC"), or "EUNDEFINED" for an undefined code.
 * Thread-safe. */
const char *vxc_error_name(int code);

#ifdef __cplusplus
}
#endif

#endif
