package io.cairn.engine.client;

import io.cairn.engine.Cairn;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Constructor;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntSupplier;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** A map's precautions for reused objects must not harm values that are not reused. */
final class UnusualValueTest {
    private final Cairn cairn = Cairn.temporary();
    private final AtomicInteger calls = new AtomicInteger();

    /** Its hash code is whatever the supplier gives. */
    private record Amount(int value, IntSupplier hash) {
        @Override
        public boolean equals(final Object other) {
            return other instanceof Amount amount && amount.value == value;
        }

        @Override
        public int hashCode() {
            return hash.getAsInt();
        }
    }

    /** Has a supertype, and neither {@code equals} nor {@code hashCode}. */
    private static final class Flyweight implements IntSupplier {
        private int value;

        Flyweight wrap(final int wrapped) {
            value = wrapped;
            return this;
        }

        @Override
        public int getAsInt() {
            return value;
        }
    }

    /** Its hash code is 0 until something has read its value. */
    private static final class Lazy implements IntSupplier {
        private final byte[] bytes;
        private int parsed;

        Lazy(final byte... bytes) {
            this.bytes = bytes;
        }

        @Override
        public int getAsInt() {
            parsed = bytes[0];
            return parsed;
        }

        @Override
        public boolean equals(final Object other) {
            return other instanceof Lazy lazy && lazy.bytes[0] == bytes[0] && lazy.getAsInt() == getAsInt();
        }

        @Override
        public int hashCode() {
            return parsed;
        }
    }

    /** Names a class that its loader lacks. */
    public static final class Convertible {
        public Cairn convert() {
            return null;
        }
    }

    private static final class LoneLoader extends ClassLoader {
        LoneLoader() {
            super(null);
        }

        Class<?> copyOf(final Class<?> type) throws IOException {
            try (InputStream in = type.getResourceAsStream("/" + type.getName().replace('.', '/') + ".class")) {
                final byte[] code = in.readAllBytes();
                return defineClass(type.getName(), code, 0, code.length);
            }
        }
    }

    @AfterEach
    void close() {
        cairn.close();
    }

    private <V> Map<Integer, V> map(final String name, final Codec<V> codec) {
        return cairn.table(name, KeyCodec.INT, codec.named(name)).asMap();
    }

    private void checkAmounts(final IntSupplier hash) {
        final Map<Integer, Amount> map = map("salted", Codec.STRING.map(
            amount -> calls.incrementAndGet() + ":" + amount.value(), text -> new Amount(Integer.parseInt(text.split(":")[1]), hash)));
        map.putAll(Map.of(1, new Amount(1, hash), 2, new Amount(2, hash)));

        assertTrue(map.containsValue(new Amount(2, hash)));
        assertFalse(map.remove(1, new Amount(2, hash)));
        assertEquals(3, map.merge(1, new Amount(2, hash), (old, added) -> new Amount(old.value() + added.value(), hash)).value());
        assertTrue(map.remove(1, new Amount(3, hash)));
    }

    @Test
    void shouldCompareValuesWhoseHashCodeFailsAnAssertion() {
        checkAmounts(() -> {
            throw new AssertionError("hashCode is not designed");
        });
    }

    @Test
    void shouldCompareValuesWhoseHashCodeNeverRepeats() {
        checkAmounts(calls::incrementAndGet);
    }

    @Test
    void shouldCompareValuesThatParseThemselvesOnDemand() {
        final Map<Integer, Lazy> map =
            map("lazy", Codec.BYTES.map(lazy -> new byte[] {(byte)lazy.getAsInt(), (byte)calls.incrementAndGet()}, Lazy::new));
        map.putAll(Map.of(1, new Lazy((byte)1), 2, new Lazy((byte)2)));

        assertTrue(map.containsValue(new Lazy((byte)2)));
        assertFalse(map.containsValue(new Lazy((byte)3)));
        assertTrue(map.remove(1, new Lazy((byte)1)));
    }

    @Test
    void shouldCompareARowAsItWasBeforeTheCodecChangedIt() {
        final Map<Integer, byte[]> map = map("inverted", Codec.BYTES.map(value -> new byte[] {(byte)~value[0]}, bytes -> {
            bytes[0] = (byte)~bytes[0];
            return bytes;
        }));
        map.put(1, new byte[] {1});

        assertFalse(map.containsValue(new byte[] {~1}));
        assertTrue(map.containsValue(new byte[] {1}));
    }

    @Test
    void shouldFindARowOfWhichTheCodecDecodesOnlyAPart() {
        final Map<Integer, byte[]> map = map("first", Codec.BYTES.map(value -> value, bytes -> new byte[] {bytes[0]}));
        map.put(1, new byte[] {1, 2});

        assertTrue(map.containsValue(new byte[] {1, 2}));
    }

    @Test
    void shouldCompareAValueWhoseClassNamesAnAbsentLibrary() throws Exception {
        final Class<?> type = new LoneLoader().copyOf(Convertible.class);
        assertThrows(NoClassDefFoundError.class, type::getMethods);
        final Constructor<?> constructor = type.getConstructor();
        final Map<Integer, Object> map = map("convertible", Codec.of("convertible", value -> new byte[1], bytes -> constructor.newInstance()));
        map.put(1, constructor.newInstance());

        assertTrue(map.remove(1, constructor.newInstance()));
    }

    @Test
    void shouldNoticeAChangedRowWithAFlyweightThatHasASupertype() {
        final Flyweight reused = new Flyweight();
        final Map<Integer, Flyweight> map =
            map("numbers", Codec.BYTES.map(number -> new byte[] {(byte)number.getAsInt()}, bytes -> reused.wrap(bytes[0])));
        map.put(1, new Flyweight().wrap(1));
        final Flyweight read = map.get(1);
        map("numbers", Codec.BYTES).put(1, new byte[] {2});

        assertFalse(map.replace(1, read, new Flyweight().wrap(3)));
        assertTrue(map.replace(1, map.get(1), new Flyweight().wrap(3)));
    }

    @Test
    void shouldNotDrainTheObjectThatAnotherCodecReuses() {
        final ByteBuffer reused = ByteBuffer.allocate(1);
        final Map<Integer, ByteBuffer> source = map("source", Codec.BYTES.map(ByteBuffer::array, bytes -> reused.put(0, bytes)));
        final Map<Integer, ByteBuffer> target = map("target", Codec.BYTES.map(buffer -> new byte[] {buffer.get()}, ByteBuffer::wrap));
        source.put(1, ByteBuffer.wrap(new byte[] {5}));
        target.put(1, ByteBuffer.allocate(1));
        final ByteBuffer moved = source.get(1);

        assertTrue(source.remove(1, moved));
        target.merge(1, moved, (old, given) -> given);
        assertEquals(5, target.get(1).get());
    }
}
