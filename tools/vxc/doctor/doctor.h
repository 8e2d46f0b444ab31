/* vxc doctor: finds problems of this host and of the cluster that could harm a node.
 *
 * Each check reports a finding with a remedy (vxc_doctor_add_finding, vxc_doctor_advise), a pass
 * (vxc_doctor_add_passed), or that it could not run (vxc_doctor_add_inconclusive). Only harmful
 * conditions are findings.
 *
 * Anything that may hang, especially disk access, runs in a subprocess with a timeout
 * (subprocess.c).
 */
#ifndef VXC_TOOLS_DOCTOR_DOCTOR_H
#define VXC_TOOLS_DOCTOR_DOCTOR_H

#include "client/failure.h"
#include "tools/vxc/status/findings.h"

#include <limits.h>

struct vxc_doctor {
    struct vxc_cli *cli;
    json_t *findings;
    json_t *passed;
    json_t *unknown;
    json_t *last_finding;    /* borrowed from `findings` */
    char data_dir[PATH_MAX]; /* the data directory, or a candidate location for one */
    bool has_data;           /* `data_dir` is an existing data directory */
    bool is_client;          /* this host has endpoints, but neither a data directory nor --data */
    char *quoted_data_dir;   /* `data_dir`, quoted for a shell */
    char *command_prefix;    /* "vxc" with the connection options, for suggested commands */
    int pid;                 /* of the node that runs on `data_dir`; 0 = none visible */
    char unit[256];          /* the node's systemd service; "" = none */
    const json_t *status;    /* the node's status; NULL if it is unresponsive or not running */
    struct vxc_error first_result; /* result of the first request to the cluster */
    enum vxc_failure_cause cause;  /* of `first_result` */
    bool was_polled;               /* the node's status was requested */
    char endpoints[1024];          /* found in a data directory */
    struct vxc_members members;
    struct vxc_status_poll status_poll;
    struct vxc_diagnosis diagnosis; /* derived from `status_poll` */
    unsigned flush_timeout_ms;      /* for the fsync test */
};

/* Runs all checks. Returns 0, or an exit status after printing the error. Call vxc_doctor_free() in
 * either case. */
[[nodiscard]] int vxc_doctor_run_checks(struct vxc_doctor *d, struct vxc_cli *cli);
/* Returns `status`, unless the cluster denied access: then prints that error and returns its exit
 * status. */
[[nodiscard]] int vxc_doctor_exit_status(const struct vxc_doctor *d, int status);
void vxc_doctor_free(struct vxc_doctor *d);
/* Returns {"findings":[…],"well":[…],"unknown":[…]}, with findings sorted by severity. The lists
 * share their elements with `d`. */
json_t *vxc_doctor_json(const struct vxc_doctor *d);

/* ---- reporting results ---- */

void vxc_doctor_add_finding(struct vxc_doctor *d, enum vxc_severity severity, const char *check,
                            const char *format, ...) __attribute__((format(printf, 4, 5)));
/* Attaches a remedy to the last finding: an explanation and a shell command. */
void vxc_doctor_advise(struct vxc_doctor *d, const char *advice, const char *command, ...)
    __attribute__((format(printf, 3, 4)));
void vxc_doctor_add_passed(struct vxc_doctor *d, const char *check, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
void vxc_doctor_add_inconclusive(struct vxc_doctor *d, const char *check, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* A human-readable size: "1.5 GiB". */
struct vxc_doctor_size_text {
    char text[24];
};
struct vxc_doctor_size_text vxc_doctor_size_text(uint64_t bytes);

/* ---- finding the node (target.c) ---- */

/* Finds the data directory, the cluster and the local node. Returns 0, or an exit status after
 * printing the error. */
[[nodiscard]] int vxc_doctor_find_node_and_cluster(struct vxc_doctor *d);
/* The default data directories; ends with NULL. */
extern const char *const vxc_doctor_default_directories[];
/* Reads the first line of a file in a data directory; false if it is missing or empty. */
bool vxc_doctor_read_line(const char *data, const char *name, char *line, size_t size);

/* Finds a server and polls the status of all members, with a short timeout (connect.c). Returns 0,
 * or an exit status after printing the error. */
[[nodiscard]] int vxc_doctor_poll_cluster(struct vxc_doctor *d);

/* ---- the checks ---- */

void vxc_doctor_check_disk(struct vxc_doctor *d);    /* disk.c */
void vxc_doctor_check_flushes(struct vxc_doctor *d); /* flush.c */
void vxc_doctor_check_limits(struct vxc_doctor *d);  /* limits.c */
void vxc_doctor_check_memory(struct vxc_doctor *d);  /* memory.c */
void vxc_doctor_check_cluster(struct vxc_doctor *d); /* cluster.c */

/* ---- subprocesses (subprocess.c) ---- */

enum vxc_subprocess_result {
    VXC_SUBPROCESS_DONE,
    VXC_SUBPROCESS_FAILED,    /* killed by a signal, or could not be started */
    VXC_SUBPROCESS_TIMED_OUT, /* sent SIGTERM; it may still be running */
};

/* Runs work(data, out) in a subprocess for at most `timeout_ms`. *output receives what it wrote to
 * `out`, even if incomplete. `work` should return once vxc_subprocess_is_canceled() is true. */
enum vxc_subprocess_result vxc_subprocess_run(void (*work)(void *data, FILE *out), void *data,
                                              unsigned timeout_ms, struct vxc_buffer *output);
bool vxc_subprocess_is_canceled(void);

/* Reads the value from a "name: value" or "name value" line of a /proc or /sys file; false if there
 * is none. */
bool vxc_doctor_read_proc_value(const char *path, const char *name, char *value, size_t size);

#endif
