/* Any bytes as a stored value and as typed text: the display is bounded UTF-8, what claims to be
 * JSON is JSON, and every encoding is valid and stable. */
#include "base/error.h"
#include "base/text/unicode.h"
#include "tools/inspect/value.h"
#include "tools/inspect/value_json.h"

#include <stdlib.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void require(bool condition)
{
    if (!condition) {
        abort();
    }
}

static void check_display(const struct vxc_value *value, size_t size_max)
{
    struct vxc_buffer text = {0};
    char type[VXC_VALUE_TYPE_SIZE];

    require(strlen(vxc_value_type(value, type)) < sizeof type);
    require(vxc_value_text(value, size_max, &text) == VXC_OK);
    require(vxc_utf8_is_valid(vxc_buffer_slice(&text)));
    if (size_max != SIZE_MAX) {
        require(text.size <= size_max + strlen("…"));
    } else if (vxc_value_is_json(value) &&
               text.size < 1000) { /* else it may be nested too deeply */
        require(vxc_value_json_kind(vxc_buffer_slice(&text)) != 0);
    }
    vxc_buffer_free(&text);
}

static void check_encodings(struct vxc_slice typed, bool element)
{
    struct vxc_buffer key = {0};
    struct vxc_buffer text = {0};
    struct vxc_buffer again = {0};

    for (unsigned position = 0; vxc_value_next_candidate_key(typed, element, &position, &key);) {
        const struct vxc_value value = vxc_value_parse(vxc_buffer_slice(&key));

        require(value.problem == NULL);
        if (value.tag != 'b' && value.tag != 'B') {
            vxc_buffer_clear(&text);
            vxc_buffer_clear(&again);
            require(vxc_value_text(&value, SIZE_MAX, &text) == VXC_OK);
            require(vxc_value_encode(value.tag, vxc_buffer_slice(&text), element, &again) ==
                    VXC_OK);
            require(vxc_slice_equal(vxc_buffer_slice(&key), vxc_buffer_slice(&again)));
        }
    }
    vxc_buffer_free(&key);
    vxc_buffer_free(&text);
    vxc_buffer_free(&again);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const struct vxc_value value = vxc_value_parse(vxc_slice(data, size));

    check_display(&value, SIZE_MAX);
    check_display(&value, size / 2);
    check_encodings(value.payload, false);
    check_encodings(value.payload, true);
    return 0;
}
