package io.cairn.engine.client;

import io.cairn.engine.Cairn;
import io.cairn.fsm.Jdks;
import net.openhft.chronicle.bytes.BytesIn;
import net.openhft.chronicle.bytes.BytesMarshallable;
import net.openhft.chronicle.bytes.BytesOut;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Supplier;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

/** What works in a JVM that denies reflection or {@code sun.misc.Unsafe}, and that the rest names its flag. */
@Tag("full")
final class JvmAccessTest {
    private static final String OPENS = "--add-opens java.base/java.lang.reflect=ALL-UNNAMED";

    @TempDir
    private Path dir;

    static final class Reflected implements BytesMarshallable {
        private byte number;
    }

    static final class Explicit implements BytesMarshallable {
        private byte number;

        @Override
        public void writeMarshallable(final BytesOut<?> out) {
            out.writeByte(number);
        }

        @Override
        public void readMarshallable(final BytesIn<?> in) {
            number = in.readByte();
        }
    }

    /** Prints the result of each call, or why it is refused. */
    static final class Program {
        public static void main(final String[] arguments) {
            final byte[] stored = {7};
            try (Cairn store = Cairn.temporary()) {
                store.put(stored, stored);
                print(() -> store.get(stored)[0]);
            }
            print(() -> Codec.marshallable(Reflected::new).decode(stored).number);
            print(() -> Codec.marshallable(Reflected::new).encode(new Reflected()).length);
            print(() -> Codec.marshallable(Explicit::new).decode(stored).number);
            print(() -> Codec.marshallable(Explicit::new).encode(new Explicit()).length);
        }

        private static void print(final Supplier<Object> call) {
            try {
                System.out.println("> " + call.get());
            } catch (final IllegalStateException refused) {
                System.out.println("> " + refused.getMessage());
            }
        }
    }

    private List<String> run(final Path jdk, final String flags) throws IOException, InterruptedException {
        return Jdks.run(jdk, List.of(("-XX:TieredStopAtLevel=1 " + flags).split(" ")), dir.resolve("output"), 0, Program.class).lines()
            .filter(line -> line.startsWith("> ")).map(line -> line.substring(2)).toList();
    }

    @Test
    void shouldMarshalByReflectionWithTheFlag() throws IOException, InterruptedException {
        assertEquals(List.of("7", "7", "1", "7", "1"), run(Jdks.CURRENT, OPENS));
    }

    @Test
    void shouldNameTheFlagOnlyForAClassThatNeedsReflection() throws IOException, InterruptedException {
        final List<String> results = run(Jdks.CURRENT, "");
        assertTrue(results.get(1).endsWith(OPENS) && results.get(2).endsWith(OPENS), results::toString);
        assertEquals(List.of("7", "1"), results.subList(3, 5));
    }

    @Test
    void shouldOpenAStoreWithoutUnsafeAndNameTheFlagForTheCodec() throws IOException, InterruptedException {
        assumeTrue(Jdks.version(Jdks.newest()) >= 23, "no JDK 23 or later is installed: set JAVA_HOME_25");
        final List<String> results = run(Jdks.newest(), "--sun-misc-unsafe-memory-access=deny");
        assertEquals("7", results.get(0));
        assertEquals(4, results.stream().filter(line -> line.endsWith("--sun-misc-unsafe-memory-access=allow")).count(), results::toString);
    }
}
