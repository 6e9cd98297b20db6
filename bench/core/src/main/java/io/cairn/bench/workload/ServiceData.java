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
 * Generates a workload's keys and values. Keys are text of 30 to 34 bytes with shared prefixes, such as {@code tenant/2a/user/9e3779b1/profile}, and
 * consecutive key numbers are scattered over the key space. A workload may ask for {@link SizedKeys} instead.
 *
 * <p>Every read can be validated: a random value starts with its key number and ends with its own length, and a JSON value has the key number as its
 * id. Each thread needs its own instance.
 */
public final class ServiceData {
    /** Maximum length of a key of the service workload. */
    public static final int KEY_BYTES_MAX = 34;
    /** Mean combined length of a key and its value in the service workload. */
    public static final int ENTRY_BYTES = 360;
    /** The keys of the service workload are spread evenly over this many tenants. */
    static final int TENANTS = 256;

    private static final VarHandle INT = MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.LITTLE_ENDIAN);
    private static final VarHandle LONG = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);
    private static final byte[] DIGITS = "0123456789abcdef".getBytes(StandardCharsets.US_ASCII);
    private static final int TENANT_OFFSET = 7;
    private static final int USER_OFFSET = 15;
    /** An odd multiplier, so that distinct key numbers map to distinct user ids. */
    private static final int SCATTER = 0x9E3779B1;

    private final byte[][] keys = Stream.of("orders", "profile", "addresses", "last-login")
        .map(kind -> ("tenant/00/user/00000000/" + kind).getBytes(StandardCharsets.US_ASCII)).toArray(byte[][]::new);
    /** Generates the keys; null for those of the service workload. */
    private final SizedKeys sizedKeys;
    private final byte[] scratch;
    private final ValueSizes sizes;
    private final SplittableRandom random;
    /** Generates JSON values; null if values are random bytes. */
    private final JsonOrders orders;

    /** Creates a generator with the value sizes of the service workload. */
    public ServiceData(final long seed, final boolean isJson) {
        this(seed, ValueSizes.SERVICE, isJson, null);
    }

    ServiceData(final long seed, final ValueSizes sizes, final boolean isJson, final SizedKeys sizedKeys) {
        this.sizedKeys = sizedKeys;
        this.sizes = sizes;
        scratch = new byte[sizes.boundBytes()];
        random = new SplittableRandom(seed);
        orders = isJson ? new JsonOrders(random, scratch) : null;
    }

    /**
     * Returns the key for a number, in an array that is valid until the next call. Keys are computed because a lookup table would add cache misses to
     * every operation.
     */
    public byte[] key(final long number) {
        if (sizedKeys != null) {
            return sizedKeys.key(number);
        }
        final long mixed = KeyBytes.mix(number);
        final byte[] key = keys[(int) (mixed >>> 62)];
        putHex(key, TENANT_OFFSET, 2, tenant(mixed));
        putHex(key, USER_OFFSET, 8, (int) number * SCATTER);
        return key;
    }

    private static int tenant(final long mixed) {
        return (int) mixed & TENANTS - 1;
    }

    /** Returns the tenant of a key of the service workload. */
    static int tenantOf(final long number) {
        return tenant(KeyBytes.mix(number));
    }

    /** Returns the start that all keys of this key's tenant share, without the slash that follows it. */
    static byte[] tenantPrefix(final byte[] key) {
        return Arrays.copyOf(key, TENANT_OFFSET + 2);
    }

    private static void putHex(final byte[] key, final int offset, final int digits, final int value) {
        for (int i = 0; i < digits; i++) {
            key[offset + i] = DIGITS[value >>> 4 * (digits - 1 - i) & 15];
        }
    }

    /**
     * Returns a new value of random length; a JSON value is rounded to a field boundary. The returned array is the only allocation, and is needed
     * because the stores take arrays of the exact length.
     */
    public byte[] value(final int number) {
        final int length = sizes.draw(random);
        return Arrays.copyOf(scratch, orders != null ? orders.write(number, length) : writeRandom(number, length));
    }

    /** Writes fresh random bytes. Slices of a shared random pool would repeat within a page and become compressible. */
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
