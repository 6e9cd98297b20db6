package io.cairn.engine.export;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;
import java.util.zip.GZIPOutputStream;
import java.util.zip.ZipException;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

/** The bytes come as through a pipe, in reads of a given size, so that a read ends at every place of a trailer and a header. */
final class GzipInputTest {
    private static byte[] joined(final String... parts) throws IOException {
        final ByteArrayOutputStream out = new ByteArrayOutputStream();
        for (final String part : parts) {
            try (GZIPOutputStream gzip = new GZIPOutputStream(out)) {
                gzip.write(part.getBytes(UTF_8));
            }
        }
        return out.toByteArray();
    }

    private static String unpacked(final byte[] file, final int readBytes) throws IOException {
        final InputStream pipe = new ByteArrayInputStream(file) {
            @Override
            public synchronized int read(final byte[] target, final int offset, final int length) {
                return super.read(target, offset, Math.min(readBytes, length));
            }

            @Override
            public synchronized int available() {
                return 0;
            }
        };
        try (InputStream in = new GzipInput(pipe)) {
            final String text = new String(in.readAllBytes(), UTF_8);
            assertEquals(-1, in.read());
            return text;
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3, 7, 11, 16, 25, 40, 1000})
    void shouldReadAllPartsOrFail(final int readBytes) throws IOException {
        assertEquals("one two", unpacked(joined("one", "", " two", ""), readBytes));
        final byte[] both = joined("one", " two");
        final int second = joined("one").length;
        for (int length = second + 1; length < both.length; length++) {
            final byte[] cut = Arrays.copyOf(both, length);
            assertThrows(IOException.class, () -> unpacked(cut, readBytes), "cut to " + length);
        }
        for (int i = 0; i < 3; i++) {
            final byte[] damaged = both.clone();
            damaged[second + i] = 0;
            assertThrows(ZipException.class, () -> unpacked(damaged, readBytes));
        }
        assertThrows(ZipException.class, () -> unpacked(Arrays.copyOf(both, both.length + 1), readBytes));
    }
}
