package io.cairn.bench.workload;

import io.cairn.bench.load.KeyBytes;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.SplittableRandom;
import java.util.stream.Stream;

/**
 * Keys and values of a workload. Keys are text of 30 to 34 bytes with shared prefixes, such as {@code tenant/2a/user/9e3779b1/profile};
 * consecutive numbers are scattered over the key space. A value is random bytes between its key's number and its own length, or a JSON record
 * with that number, so that every read can be checked. Each thread has its own instance.
 */
public final class ServiceData {
    /** The longest key. */
    public static final int KEY_BYTES_MAX = 34;
    /** Mean length of a key and its value in the service workload. */
    public static final int ENTRY_BYTES = 360;

    private static final VarHandle INT = MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.LITTLE_ENDIAN);
    private static final VarHandle LONG = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);
    private static final byte[] DIGITS = "0123456789abcdef".getBytes(StandardCharsets.US_ASCII);
    private static final int TENANT_OFFSET = 7;
    private static final int USER_OFFSET = 15;
    /** Odd, so that multiplying by it maps different numbers to different users. */
    private static final int SCATTER = 0x9E3779B1;

    private final byte[][] keys = Stream.of("orders", "profile", "addresses", "last-login")
        .map(kind -> ("tenant/00/user/00000000/" + kind).getBytes(StandardCharsets.US_ASCII)).toArray(byte[][]::new);
    private final byte[] scratch;
    private final ValueSizes sizes;
    private final SplittableRandom random;
    /** Null for random values. */
    private final JsonOrders orders;

    /** With the value sizes of the service workload. */
    public ServiceData(final long seed, final boolean isJson) {
        this(seed, ValueSizes.SERVICE, isJson);
    }

    ServiceData(final long seed, final ValueSizes sizes, final boolean isJson) {
        this.sizes = sizes;
        scratch = new byte[sizes.boundBytes()];
        random = new SplittableRandom(seed);
        orders = isJson ? new JsonOrders(random, scratch) : null;
    }

    /** The key, valid until the next call. It is computed because a table of keys would add cache misses to every operation. */
    public byte[] key(final int number) {
        final long mixed = KeyBytes.mix(number);
        final byte[] key = keys[(int) (mixed >>> 62)];
        putHex(key, TENANT_OFFSET, 2, (int) mixed);
        putHex(key, USER_OFFSET, 8, number * SCATTER);
        return key;
    }

    private static void putHex(final byte[] key, final int offset, final int digits, final int value) {
        for (int i = 0; i < digits; i++) {
            key[offset + i] = DIGITS[value >>> 4 * (digits - 1 - i) & 15];
        }
    }

    /**
     * A new value of a newly drawn length; JSON ends at the nearest field. Only the result is allocated, because the stores take arrays of the exact
     * length.
     */
    public byte[] value(final int number) {
        final int length = sizes.draw(random);
        return Arrays.copyOf(scratch, orders != null ? orders.write(number, length) : writeRandom(number, length));
    }

    /** Every byte is drawn anew: slices of a shared pool would repeat within a page, and so compress. */
    private int writeRandom(final int number, final int length) {
        for (int offset = 0; offset < length; offset += Long.BYTES) {
            LONG.set(scratch, offset, random.nextLong());
        }
        INT.set(scratch, 0, number);
        INT.set(scratch, length - Integer.BYTES, length);
        return length;
    }

    /** Throws unless the value is complete and belongs to the key. */
    public void check(final int number, final byte[] value) {
        if (value == null || !(orders != null ? JsonOrders.isRecordOf(number, value) : isRandomValueOf(number, value))) {
            throw new IllegalStateException("key " + number + (value == null ? " is missing" : " has a wrong value of " + value.length + " bytes"));
        }
    }

    private static boolean isRandomValueOf(final int number, final byte[] value) {
        return (int) INT.get(value, 0) == number && (int) INT.get(value, value.length - Integer.BYTES) == value.length;
    }
}
