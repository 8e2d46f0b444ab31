package io.bop.vxc.vertx.data;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.vertx.core.shareddata.ClusterSerializable;
import java.math.BigDecimal;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

class ElementsTest {
    private final Values values = new Values(AllowList.of(Collections.emptyList()));
    private final Elements elements = new Elements(values);

    /** Counts how often it has been read. */
    public static final class Unstable implements ClusterSerializable {
        private int reads;

        @Override
        public void writeToBuffer(Buffer buffer) {
            buffer.appendInt(reads);
        }

        @Override
        public int readFromBuffer(int position, Buffer buffer) {
            reads = buffer.getInt(position) + 1;
            return position + Integer.BYTES;
        }
    }

    @Test
    void jsonFieldsAreSortedAndItemsAreNot() {
        JsonArray array = new JsonArray("[2,1,{\"b\":null,\"a\":{\"y\":[],\"x\":0}}]");
        assertEquals("a:[2,1,{\"a\":{\"x\":0,\"y\":[]},\"b\":null}]", new String(elements.encode(array), UTF_8));
    }

    @Test
    void anElementThatWasReadHasTheSameEncoding() {
        List<Object> all = new ArrayList<>(Arrays.asList("text", 1.5f, new JsonObject()
                .put("z", new BigDecimal("1.50")).put("f", 1e10f).put("time", Instant.EPOCH).put("b", new byte[1])));
        Random random = new Random(1);
        for (int i = 0; i < 200; i++) {
            Map<Integer, String> map = new HashMap<>(random.nextInt(500));
            random.ints(i).forEach(key -> map.put(key, "v"));
            all.add(map);
            all.add(new HashSet<>(map.keySet()));
        }
        for (Object element : all) {
            byte[] bytes = elements.encode(element);
            assertArrayEquals(bytes, elements.encode(values.decode(bytes)));
        }
    }

    @Test
    void anElementWithoutAStableEncodingIsRejected() {
        String message = assertThrows(ValueException.class, () -> elements.encode(new Unstable())).getMessage();
        assertTrue(message.contains("Unstable is serialized differently each time"), message);
    }
}
