package io.bop.vxc.vertx.data;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bop.vxc.testing.Settings;
import io.vertx.core.json.Json;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.math.BigDecimal;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledForJreRange;
import org.junit.jupiter.api.condition.JRE;

/** Compares the routine for older JVMs with this one. {@link ValueVectorsTest} runs on the older ones. */
@EnabledForJreRange(min = JRE.JAVA_19)
class DecimalsTest {
    private static void check(double value) {
        for (Number number : new Number[] {value, (float) value}) {
            assertEquals(number.toString(), Decimals.shortest(number));
        }
    }

    @Test
    void powersAndSmallNumbers() {
        for (int exponent = -1075; exponent <= 1024; exponent++) {
            check(Math.scalb(1.0, exponent));
            check(Math.nextDown(Math.scalb(1.0, exponent)));
        }
        for (int i = -330; i <= 330; i++) {
            check(Double.parseDouble("1e" + i));
            check(i * Double.MIN_VALUE);
            check(i * Float.MIN_VALUE);
        }
        check(Double.NaN);
        check(-0.0);
    }

    @Test
    void randomNumbers() {
        Random random = new Random(Settings.seed());
        for (int i = Settings.number("VXC_JAVA_DECIMALS", 2000); i > 0; i--) {
            check(Double.longBitsToDouble(random.nextLong()));
            check(Float.intBitsToFloat(random.nextInt()));
            check(random.nextLong() >> random.nextInt(Long.SIZE));
            check(random.nextInt() / 100.0);
        }
    }

    @Test
    void jsonKeepsItsText() {
        JsonObject json = new JsonObject().put("z", 2e23).put("nan", Double.NaN).put("exact", new BigDecimal("1.10"))
                .put("items", new JsonArray().add(-0.0f).add(1e-5).addNull().add(new JsonObject().put("f", 0.1f)));
        assertEquals(json.encode(), Json.encode(Decimals.within(json)));
    }
}
