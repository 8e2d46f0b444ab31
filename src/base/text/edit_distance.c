#include "base/text/edit_distance.h"

#include <stdint.h>
#include <string.h>

size_t vxc_edit_distance(const char *a, const char *b)
{
    const size_t m = strlen(a), n = strlen(b);
    size_t rows[3][VXC_EDIT_WORD_SIZE_MAX + 1];

    if (m > VXC_EDIT_WORD_SIZE_MAX || n > VXC_EDIT_WORD_SIZE_MAX) {
        return SIZE_MAX;
    }
    for (size_t j = 0; j <= n; j++) {
        rows[0][j] = j;
    }
    for (size_t i = 1; i <= m; i++) {
        size_t *row = rows[i % 3], *up = rows[(i - 1) % 3], *up2 = rows[(i + 1) % 3];
        row[0] = i;
        for (size_t j = 1; j <= n; j++) {
            size_t best = up[j - 1] + (a[i - 1] != b[j - 1]);
            best = up[j] + 1 < best ? up[j] + 1 : best;
            best = row[j - 1] + 1 < best ? row[j - 1] + 1 : best;
            if (i > 1 && j > 1 && a[i - 1] == b[j - 2] && a[i - 2] == b[j - 1]) {
                best = up2[j - 2] + 1 < best ? up2[j - 2] + 1 : best;
            }
            row[j] = best;
        }
    }
    return rows[m % 3][n];
}
