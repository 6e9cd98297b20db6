package io.cairn.bench.workload;

import org.agrona.concurrent.UnsafeBuffer;

import java.nio.charset.StandardCharsets;
import java.util.SplittableRandom;
import java.util.stream.Stream;

/**
 * Generates JSON order records without allocating. Every record has an id and an update time. Longer ones add status, customer, total, address and as
 * many items as fit. Field values are drawn independently for each record. Not thread-safe.
 *
 * <pre>
 * {"id":7,"updatedAt":1767225600123,"status":"paid","customerId":48213,"currency":"EUR","total":59.97,"items":[{"sku":"SKU-4821937",...}]}
 * </pre>
 */
final class JsonOrders {
    private static final byte[] ID = ascii("{\"id\":");
    private static final byte[] UPDATED_AT = ascii(",\"updatedAt\":");
    private static final byte[][] STATUS = choices(",\"status\":\"%s\"", "created", "paid", "shipped", "delivered", "delivered", "cancelled");
    private static final byte[] CUSTOMER = ascii(",\"customerId\":");
    private static final byte[][] TOTAL = choices(",\"currency\":\"%s\",\"total\":", "EUR", "EUR", "USD", "USD", "GBP");
    private static final byte[][] PAYMENT = choices(",\"paymentMethod\":\"%s\"", "card", "card", "invoice", "wallet");
    private static final byte[][] STREET = choices(
        ",\"shippingAddress\":{\"street\":\"%s ", "Market Street", "Station Road", "Park Avenue", "Church Lane", "High Street", "Mill Road");
    private static final byte[][] CITY = choices(
        "\",\"city\":\"%s\",\"postalCode\":\"", "Berlin", "London", "Madrid", "Chicago", "Lyon", "Boston", "Vienna", "Dublin");
    private static final byte[] ADDRESS_END = ascii("\"}");
    private static final byte[] ITEMS = ascii(",\"items\":[");
    private static final byte[] SKU = ascii("{\"sku\":\"SKU-");
    private static final byte[][] CATEGORY = choices("\",\"category\":\"%s\"", "books", "clothing", "electronics", "garden", "grocery", "toys");
    private static final byte[][] QUANTITY = choices(",\"quantity\":%s,\"unitPrice\":", "1", "1", "1", "1", "2", "2", "3", "4");
    private static final byte[][] ITEM_END = choices(".%s,\"giftWrap\":false}", "99", "99", "95", "49", "00", "50", "90", "29");

    /**
     * A part is appended if the record is at least this many bytes short of its target. Each threshold is about half of the part's length, so records
     * have the target length on average.
     */
    private static final int FIELD_BYTES = 14;
    private static final int ITEM_BYTES = 47;
    private static final int ADDRESS_RECORD_BYTES = 300;
    /** Upper bound on the number of bytes by which a record exceeds its target length. */
    static final int EXCESS_BYTES = 100;
    private static final long FIRST_TIME_MS = 1_767_225_600_000L;
    private static final long DAY_MS = 86_400_000;
    private static final int STEP_MS_MAX = 60_000;
    private static final int CUSTOMERS = 10_000_000;
    private static final int PRODUCTS = 10_000_000;

    private final SplittableRandom random;
    private final UnsafeBuffer text;
    private long timeMs;
    private int length;

    /** Creates a generator that writes each record to {@code buffer} at offset 0. */
    JsonOrders(final SplittableRandom random, final byte[] buffer) {
        this.random = random;
        text = new UnsafeBuffer(buffer);
        timeMs = FIRST_TIME_MS + random.nextLong(DAY_MS);
    }

    private static byte[] ascii(final String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }

    private static byte[][] choices(final String pattern, final String... words) {
        return Stream.of(words).map(word -> ascii(pattern.replace("%s", word))).toArray(byte[][]::new);
    }

    /**
     * Writes a record of about {@code targetBytes} and returns its actual length. The timestamp increases with every record, so an overwrite always
     * changes the value.
     */
    int write(final int number, final int targetBytes) {
        length = 0;
        timeMs += draw(1, STEP_MS_MAX);
        append(ID).append(number).append(UPDATED_AT).append(timeMs);
        if (targetBytes - length >= FIELD_BYTES) {
            appendAny(STATUS);
        }
        if (targetBytes - length >= FIELD_BYTES) {
            append(CUSTOMER).append(draw(0, CUSTOMERS));
        }
        if (targetBytes - length >= FIELD_BYTES) {
            appendAny(TOTAL).append(draw(5, 500)).appendChar('.').append(draw(10, 100));
        }
        if (targetBytes - length >= FIELD_BYTES) {
            appendAny(PAYMENT);
        }
        if (targetBytes >= ADDRESS_RECORD_BYTES) {
            appendAny(STREET).append(draw(1, 200)).appendAny(CITY).append(draw(10_000, 100_000)).append(ADDRESS_END);
        }
        if (targetBytes - length >= ITEMS.length + ITEM_BYTES) {
            append(ITEMS).appendItem();
            while (targetBytes - length >= ITEM_BYTES) {
                appendChar(',').appendItem();
            }
            appendChar(']');
        }
        appendChar('}').appendChar('\n');
        return length;
    }

    /**
     * Returns true if the value is a complete record with the given id. Truncation is detectable because only a record's last byte is a line feed.
     */
    static boolean isRecordOf(final int number, final byte[] value) {
        long id = 0;
        int index = ID.length;
        for (; index < value.length && value[index] != ','; index++) {
            id = 10 * id + value[index] - '0';
        }
        return index < value.length && id == number && value[0] == '{' && value[value.length - 1] == '\n';
    }

    private void appendItem() {
        append(SKU).append(draw(0, PRODUCTS)).appendAny(CATEGORY).appendAny(QUANTITY).append(draw(1, 100)).appendAny(ITEM_END);
    }

    /** Returns a random int in [from, to). Avoids {@code nextInt(from, to)}, whose division would dominate the cost of a record. */
    private int draw(final int from, final int to) {
        return from + (int) (Integer.toUnsignedLong(random.nextInt()) * (to - from) >>> Integer.SIZE);
    }

    private JsonOrders appendAny(final byte[][] choices) {
        return append(choices[draw(0, choices.length)]);
    }

    private JsonOrders append(final byte[] bytes) {
        System.arraycopy(bytes, 0, text.byteArray(), length, bytes.length);
        length += bytes.length;
        return this;
    }

    private JsonOrders append(final long number) {
        length += text.putNaturalLongAscii(length, number);
        return this;
    }

    private JsonOrders appendChar(final char character) {
        text.putByte(length++, (byte) character);
        return this;
    }
}
