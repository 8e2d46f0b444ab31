/* Replaces getpid() in the bundled LMDB, which is compiled with that name redefined. */
#ifndef VXC_LIBLMDB_PROCESS_ID_H
#define VXC_LIBLMDB_PROCESS_ID_H

int vxc_lmdb_getpid(void);

/* Sets the id that LMDB sees on this thread; 0 = the real one. */
void vxc_lmdb_setpid(int pid);

#endif
