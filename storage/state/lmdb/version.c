/* Checks at run time that the LMDB release is supported. The build checks the same range, but a
 * shared library can be replaced afterward.
 */
#include "storage/state/store/store.h"

#include <lmdb.h>

enum {
    VERSION_MIN = 931, /* older ones fail to split some large pages (ITS#9806) */
    VERSION_END = 970, /* development snapshots of 1.0, which has other formats, start here */
};

unsigned vxc_store_lmdb_version(void)
{
    int major, minor, patch;

    (void)mdb_version(&major, &minor, &patch); /* returns the version text */
    return (unsigned)(major * 10000 + minor * 100 + patch);
}

int vxc_store_check_lmdb_version(struct vxc_error *err)
{
    const unsigned version = vxc_store_lmdb_version();

    if (version >= VERSION_MIN && version < VERSION_END) {
        return 0;
    }
    return vxc_error_set(err, VXC_EUNSUPPORTED,
                         "the loaded LMDB %u.%u.%u is not supported; install a 0.9 release of "
                         "liblmdb, 0.9.%d or later, or use the static vxcd and vxc",
                         version / 10000, version / 100 % 100, version % 100, VERSION_MIN % 100);
}
