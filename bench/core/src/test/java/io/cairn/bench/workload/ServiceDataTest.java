package io.cairn.bench.workload;

import io.cairn.bench.report.Json;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.zip.Deflater;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class ServiceDataTest {
    private static final int KEYS = 50_000;

    private final ServiceData data = new ServiceData(1, false);

    @Test
    void shouldMakeDistinctKeysOfAbout32Bytes() {
        final List<String> keys = IntStream.range(0, KEYS).mapToObj(i -> new String(data.key(i), StandardCharsets.US_ASCII)).distinct().toList();
        assertEquals(KEYS, keys.size());
        assertEquals(32, keys.stream().mapToInt(String::length).average().orElseThrow(), 0.1);
    }

    @Test
    void shouldMixTheLengthsOfValuesAsDocumented() {
        final int[] lengths = IntStream.range(0, KEYS).map(i -> data.value(i).length).toArray();
        assertEquals(0.70, share(lengths, 20, 200), 0.01);
        assertEquals(0.22, share(lengths, 200, 800), 0.01);
        assertEquals(0.08, share(lengths, 1_000, 2_500), 0.01);
    }

    private static double share(final int[] lengths, final int from, final int to) {
        return IntStream.of(lengths).filter(length -> length >= from && length < to).count() / (double) KEYS;
    }

    @Test
    void shouldMakeValidJsonOfTheSameMeanLength() {
        final ServiceData json = new ServiceData(1, true);
        for (int number = 0; number < 300; number++) {
            final Map<?, ?> order = (Map<?, ?>) Json.read(new String(json.value(number), StandardCharsets.US_ASCII));
            assertEquals(number, ((Number) order.get("id")).intValue());
        }
        final double meanBytes = IntStream.range(0, KEYS).map(i -> json.key(i).length + json.value(i).length).average().orElseThrow();
        assertEquals(ServiceData.ENTRY_BYTES, meanBytes, 10);
    }

    @Test
    void shouldMakeRandomValuesThatDoNotCompressTogether() {
        final Deflater deflater = new Deflater();
        final byte[] output = new byte[1 << 20];
        for (int number = 0; number < 100; number++) {
            deflater.setInput(data.value(number));
            deflater.deflate(output);
        }
        deflater.finish();
        deflater.deflate(output);
        assertTrue(deflater.getBytesWritten() > 0.95 * deflater.getBytesRead());
        deflater.end();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldChangeTheValueWithEveryOverwrite(final boolean isJson) {
        final ServiceData values = new ServiceData(1, isJson);
        assertEquals(1_000, IntStream.range(0, 1_000).mapToObj(i -> ByteBuffer.wrap(values.value(7))).distinct().count());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldNoticeAMissingForeignOrTruncatedValue(final boolean isJson) {
        final ServiceData data = new ServiceData(1, isJson);
        final byte[] value = data.value(7);
        data.check(7, value);
        assertThrows(IllegalStateException.class, () -> data.check(7, null));
        assertThrows(IllegalStateException.class, () -> data.check(8, value));
        assertThrows(IllegalStateException.class, () -> data.check(7, Arrays.copyOf(value, value.length - 1)));
    }
}
