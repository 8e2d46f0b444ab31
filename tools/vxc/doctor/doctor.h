/* vxc doctor: what on this machine, and in the cluster, could harm a node.
 *
 * Each check looks at one thing and says one of three things: what is wrong, with what to do about
 * it (vxc_doctor_find, vxc_doctor_do); that it is well (vxc_doctor_well); or that it could not be
 * looked at (vxc_doctor_unknown). Advice without harm is no finding.
 *
 * Whatever may hang, the disk above all, is asked by a process of its own that nobody has to wait
 * for (subprocess.c).
 */
#ifndef VXC_TOOLS_DOCTOR_DOCTOR_H
#define VXC_TOOLS_DOCTOR_DOCTOR_H

#include "client/failure.h"
#include "tools/vxc/status/findings.h"

#include <limits.h>

struct vxc_doctor {
    struct vxc_cli *cli;
    json_t *findings;
    json_t *well;
    json_t *unknown;
    json_t *last;            /* of the findings; borrowed */
    char data[PATH_MAX];     /* the data directory, or the folder where one would be made */
    bool has_data;           /* it is one */
    bool is_client;          /* this host has endpoints, but neither a data directory nor --data */
    char *word;              /* the same, as a shell reads it */
    char *vxc;               /* "vxc" with the options that reach the cluster, for commands */
    int pid;                 /* of the node that runs on it; 0 = none that can be seen from here */
    char unit[256];          /* its service of systemd; "" = it is none */
    const json_t *status;    /* of that node; NULL = it does not answer, or none runs */
    struct vxc_error answer; /* to the first question to the cluster */
    enum vxc_failure_cause cause; /* of `answer` */
    bool was_asked;               /* the node was, for its status */
    char endpoints[1024];         /* found in a data directory */
    struct vxc_members members;
    struct vxc_status_poll census;
    struct vxc_diagnosis diagnosis; /* of the census */
    unsigned patience_ms;           /* with a disk */
};

/* Looks at everything. 0 or an exit status, said. To be freed in any case. */
int vxc_doctor_examine(struct vxc_doctor *d, struct vxc_cli *cli);
/* For the end of the command: `status`, unless the cluster denied access, which is reported. */
int vxc_doctor_exit(const struct vxc_doctor *d, int status);
void vxc_doctor_free(struct vxc_doctor *d);
/* {"findings":[…],"well":[…],"unknown":[…]}, the findings by weight; borrowed lists. */
json_t *vxc_doctor_json(const struct vxc_doctor *d);

/* ---- what a check says ---- */

void vxc_doctor_find(struct vxc_doctor *d, enum vxc_severity weight, const char *check,
                     const char *format, ...) __attribute__((format(printf, 4, 5)));
/* What to do about the last finding: in words, and as a command for a shell. */
void vxc_doctor_do(struct vxc_doctor *d, const char *advice, const char *command, ...)
    __attribute__((format(printf, 3, 4)));
void vxc_doctor_well(struct vxc_doctor *d, const char *check, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
void vxc_doctor_unknown(struct vxc_doctor *d, const char *check, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* Bytes, as people read them: "1.5 GiB". */
struct vxc_doctor_size {
    char text[24];
};
struct vxc_doctor_size vxc_doctor_size(uint64_t bytes);

/* ---- where (target.c) ---- */

/* Finds the data directory, the server and the node of this machine. 0 or an exit status, said. */
int vxc_doctor_find_place(struct vxc_doctor *d);
/* Where data lie when nobody says where; ends with NULL. */
extern const char *const vxc_doctor_usual[];
/* The first line of a small file in a data directory; false: there is none. */
bool vxc_doctor_read_line(const char *data, const char *name, char *line, size_t size);

/* Finds a server and asks all members for their status, no longer than a person likes to wait
 * (connect.c). 0 or an exit status, said. */
int vxc_doctor_ask_cluster(struct vxc_doctor *d);

/* ---- the checks ---- */

void vxc_doctor_check_disk(struct vxc_doctor *d);    /* disk.c: file system, room */
void vxc_doctor_check_flushes(struct vxc_doctor *d); /* flush.c */
void vxc_doctor_check_limits(struct vxc_doctor *d);  /* limits.c */
void vxc_doctor_check_memory(struct vxc_doctor *d);  /* memory.c */
void vxc_doctor_check_cluster(struct vxc_doctor *d); /* cluster.c */

/* ---- in a process of its own (subprocess.c) ---- */

enum vxc_subprocess_run {
    VXC_APART_DONE,
    VXC_APART_FAILED, /* it ended by a signal, or there was no process to be had */
    VXC_APART_HANGS,  /* it was left alone, and ends when it can */
};

/* Runs work(data, out) there, for at most so long; *got has what it wrote to `out`, the beginning
 * when it did not end. The work ends early when vxc_apart_is_over() says so. */
enum vxc_subprocess_run vxc_subprocess_run(void (*work)(void *data, FILE *out), void *data,
                                           unsigned patience_ms, struct vxc_buffer *got);
bool vxc_apart_is_over(void);

/* A line "name: value" or "name value" of a file below /proc; false when there is none. */
bool vxc_apart_line(const char *path, const char *name, char *value, size_t size);

#endif
