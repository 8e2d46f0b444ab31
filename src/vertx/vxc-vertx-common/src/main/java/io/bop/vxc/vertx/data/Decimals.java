package io.bop.vxc.vertx.data;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.math.BigDecimal;
import java.math.MathContext;
import java.math.RoundingMode;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * Writes a Float or Double as {@code toString} does since Java 19: as the shortest decimal, of at least two digits,
 * that identifies it, and among those the closest. Earlier releases often write other digits, and the server compares
 * keys by their bytes.
 */
final class Decimals {
    /** Whether {@code toString} can be used, which is much faster than {@link #shortest}. */
    private static final boolean JVM_CONFORMS = Double.toString(2e23).equals("2.0E23");
    // No two decimals of up to this many digits identify the same normal number, so the search can start there.
    private static final int FLOAT_DIGITS_UNIQUE = 6;
    private static final int DOUBLE_DIGITS_UNIQUE = 15;
    private static final int DIGITS_MIN = 2;
    // The decimal exponents that are written without "E".
    private static final int PLAIN_EXPONENT_MIN = -3;
    private static final int PLAIN_EXPONENT_MAX = 6;

    private Decimals() {
    }

    /** @param number a Float or a Double */
    static String text(Number number) {
        return JVM_CONFORMS ? number.toString() : shortest(number);
    }

    /** The same, without the JVM's digits. */
    static String shortest(Number number) {
        double value = number.doubleValue();
        if (value == 0 || !Double.isFinite(value)) {
            return number.toString();
        }
        double magnitude = Math.abs(value);
        BigDecimal digits = number instanceof Float
                ? search(magnitude, magnitude < Float.MIN_NORMAL ? DIGITS_MIN : FLOAT_DIGITS_UNIQUE,
                        decimal -> Float.parseFloat(decimal.toString()) == magnitude)
                : search(magnitude, magnitude < Double.MIN_NORMAL ? DIGITS_MIN : DOUBLE_DIGITS_UNIQUE,
                        decimal -> Double.parseDouble(decimal.toString()) == magnitude);
        return (value < 0 ? "-" : "") + format(digits.stripTrailingZeros());
    }

    private static BigDecimal search(double magnitude, int digitsMin, Predicate<BigDecimal> identifies) {
        BigDecimal exact = new BigDecimal(magnitude);
        for (int digits = digitsMin; ; digits++) {
            BigDecimal closest = exact.round(new MathContext(digits, RoundingMode.HALF_EVEN));
            if (identifies.test(closest)) {
                return closest;
            }
            // Above a power of two, the next number is twice as far away as below it.
            BigDecimal above = exact.round(new MathContext(digits, RoundingMode.UP));
            if (identifies.test(above)) {
                return above;
            }
        }
    }

    private static String format(BigDecimal decimal) {
        int exponent = decimal.precision() - decimal.scale() - 1;
        boolean plain = exponent >= PLAIN_EXPONENT_MIN && exponent <= PLAIN_EXPONENT_MAX;
        BigDecimal shown = plain ? decimal : decimal.scaleByPowerOfTen(-exponent);
        return shown.setScale(Math.max(shown.scale(), 1)).toPlainString() + (plain ? "" : "E" + exponent);
    }

    // ---- in JSON ----

    /** Returns an object with the same contents, whose numbers are encoded as their {@link #text}. */
    static JsonObject in(JsonObject json) {
        return JVM_CONFORMS ? json : new JsonObject(inFields(json.getMap()));
    }

    static JsonArray in(JsonArray json) {
        return JVM_CONFORMS ? json : new JsonArray(inItems(json.getList()));
    }

    private static <K> Map<K, Object> inFields(Map<K, ?> fields) {
        Map<K, Object> copy = new LinkedHashMap<>();
        fields.forEach((name, value) -> copy.put(name, within(value)));
        return copy;
    }

    private static List<Object> inItems(List<?> items) {
        List<Object> copy = new ArrayList<>(items.size());
        for (Object item : items) {
            copy.add(within(item));
        }
        return copy;
    }

    /** Returns a copy, on every JVM. */
    static Object within(Object json) {
        if (json instanceof JsonObject) {
            return inFields(((JsonObject) json).getMap());
        } else if (json instanceof JsonArray) {
            return inItems(((JsonArray) json).getList());
        } else if (json instanceof Map) {
            return inFields((Map<?, ?>) json);
        } else if (json instanceof List) {
            return inItems((List<?>) json);
        }
        boolean isReal = json instanceof Float || json instanceof Double;
        return isReal && Double.isFinite(((Number) json).doubleValue())
                ? new Literal(shortest((Number) json)) : json;
    }

    /** Jackson writes a BigDecimal as its {@code toString}. Vert.x offers no other way to choose a number's text. */
    private static final class Literal extends BigDecimal {
        private static final long serialVersionUID = 1;

        private final String text;

        Literal(String text) {
            super(text);
            this.text = text;
        }

        @Override
        public String toString() {
            return text;
        }

        @Override
        public String toPlainString() {
            return text;
        }
    }
}
