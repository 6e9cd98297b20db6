package io.cairn.bench.workload;

import io.cairn.engine.config.EffectiveConfiguration;
import io.cairn.engine.config.ValueType;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class WorkloadFileTest {
    private static final String TEXT = """
        # Orders, café included.
        keys = 5000
        key.size = 16-64
        key.order = ascending
        value.size = 100 90%, 1024-4096 10%
        value.kind = json
        distribution = zipfian
        mix = get 89.5%, scan 0.5%, put 4%, batch 3%, transaction 2%, delete 1%
        scan.rows = 20
        batch.size = 5
        ttl = 30min
        threads = 1, 16
        writers = 2
        rate = 4000/s
        duration = 2min
        warmup = 1500ms
        durability = os
        """;

    @TempDir
    Path directory;

    private static String text(final Workload workload) {
        return workload.settings().entrySet().stream().map(entry -> entry.getKey() + " = " + entry.getValue() + '\n').collect(Collectors.joining());
    }

    @ParameterizedTest
    @CsvSource({"UTF-8, false, 0", "UTF-8, true, 1", "UTF-16LE, true, 1", "UTF-16BE, true, 2", "ISO-8859-1, false, 1"})
    void shouldReadEverySettingHoweverTheFileWasSaved(final String charset, final boolean isMarked, final int lineEnd) throws IOException {
        final String saved = (isMarked ? "\uFEFF" : "") + TEXT.replace("\n", List.of("\n", "\r\n", "\r").get(lineEnd));
        final Path file = Files.writeString(directory.resolve("orders"), saved, Charset.forName(charset));

        assertEquals(TEXT.substring(TEXT.indexOf("keys")), text(WorkloadFile.read(file.toString())));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', value = {
        "keys: 1.5M  # in all|keys|1500000",
        "keys = 1,000,000|keys|1000000",
        "keys\t=\u00A02_000|keys|2000",
        "value.size = \"4 KiB\"|value.size|4096",
        "value.size = 1k - 2k  25 %,100b 75%|value.size|1024-2048 25%, 100 75%",
        "batch.size = 4,096|keys|1000000",
        "rate = 40k calls/s|rate|40000/s",
        "rate = MAX # closed loop ; no limit|rate|max",
        "duration = 1.5 min|duration|90s",
        "duration = 5m|duration|5min",
        "ttl = 7d|ttl|168h",
        "key.size = 1k|key.size|1024",
        "warmup = 0|warmup|0s",
        "threads = 4,16|threads|4, 16"
    })
    void shouldReadValuesAsPeopleWriteThem(final String line, final String key, final String expected) {
        assertEquals(expected, WorkloadFile.parse("w", "mix = gets 50 %, puts 50 %\n" + line).settings().get(key));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', value = {
        "treads = 4|the keys are keys, key.size",
        "valueSize = 4k|unknown key",
        "// = a comment|a comment starts with #",
        "rate = 5k ; 10k|separate items by commas",
        "keys = 1'000|such as 16, 4000",
        "duration = 5 minutes|such as 500ms",
        "value.size = 1k to 2k|the range 16-64",
        "mix = 95% get and 5% put|such as get 95%, put 5%",
        "mix = get 95% put 5%|separate them by commas",
        "batch.size = 5000|between 1 and 4,096",
        "mix = get 95% put|end each item with a percentage",
        "mix = get put|expected get, scan",
        "threads = 0|between 1 and 1,024",
        "threads = 1,024|a comma separates thread counts",
        "threads = 2.5|expected a whole number",
        "keys = 1.000|decimals or thousands",
        "keys = 1,5m|expected a whole number",
        "keys = 1GB|expected a whole number",
        "keys = 999999999999999999m|between 1 and",
        "rate = 100/min|calls per second",
        "rate = 0|max for no limit",
        "duration = 120|a time with its unit",
        "duration = 2 weeks|5m",
        "ttl = 30|a time with its unit",
        "key.size = 3|between 4 B and",
        "value.size = 1g|between 8 B and",
        "duration = 25h|between 1ms and 24h",
        "value.size = 4|between 8 B and",
        "value.size = 100,200|without commas",
        "value.size = 100, 200|end each item with a percentage",
        "value.size = 16-64k|give both ends of the range a unit",
        "value.size = 200-100|smaller size",
        "mix = put 50%|add up to 50%",
        "mix = get 50%, get 50%|named twice",
        "mix = get 50%, merge 50%|expected get, scan, put, batch, transaction, delete",
        "durability = fsync|group"
    })
    void shouldNameTheSettingAndTheCause(final String line, final String words) {
        final String message = assertThrows(IllegalArgumentException.class, () -> WorkloadFile.parse("w", "scan.rows = 9\n\n" + line)).getMessage();

        assertTrue(message.startsWith("w: '" + line + "': ") && message.contains(words), message);
    }

    @ParameterizedTest
    @ValueSource(strings = {"9000000ns", "5000us", "5ms", "5 s", "5m", "5M", "5min", "5h", "5d"})
    void shouldReadADurationAsAConfigurationFileDoes(final String text) {
        assertEquals(ValueType.DURATION.parseLong(text), WorkloadFile.parse("w", "mix = batches\nttl = " + text).timeToLive().toNanos());
    }

    @ParameterizedTest
    @ValueSource(strings = {"get 95%,put 5%", "get 95 % , put 5 %", "get 95%, put 5%,", "scan 0%, put 5%, get 95.00%"})
    void shouldReadAMix(final String mix) {
        assertEquals("get 95%, put 5%", WorkloadFile.parse("w", "mix = " + mix).settings().get("mix"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', value = {
        "batch.size = 100;value.size = 64k|wal.record.max=1570k|'batch.size = 100': a batch takes up to 6.26 MiB, and wal.record.max is 1.53 MiB",
        "batch.size = 100;value.size = 64k|wal.record.max=9m|",
        "batch.size = 100;value.size = 64k|wal.record.max=auto|",
        "batch.size = 100;value.size = 1m|wal.record.max=auto|wal.record.max is 64",
        "batch.size = 4096|wal.record.max=1570k|lower batch.size",
        "batch.size = 3000|wal.record.max=1570k|",
        "value.size = 100 99%, 1m 1%|wal.record.max=1570k|lower batch.size",
        "batch.size = 1;value.size = 1m|wal.record.max=1570k|",
        "batch.size = 1;value.size = 1m|wal.record.max=1m|lower value.size",
        "keys = 10m|state.memory.max=1g|'keys = 10000000': the data takes up to"
    })
    void shouldRefuseWhatTheConfigurationCannotHold(final String lines, final String limit, final String words) {
        final Workload workload = WorkloadFile.parse("w", "mix = batch\n" + lines.replace(';', '\n'));
        final EffectiveConfiguration configuration = EffectiveConfiguration.builder().set(limit.split("=")[0], limit.split("=")[1]).conclude();

        if (words == null) {
            assertDoesNotThrow(() -> WorkloadLimits.check(workload, configuration));
        } else {
            final String message = assertThrows(IllegalArgumentException.class, () -> WorkloadLimits.check(workload, configuration)).getMessage();
            assertTrue(message.startsWith("w: ") && message.contains(words), message);
        }
    }

    @Test
    void shouldRefuseWhatIsNoWorkload() throws IOException {
        assertRefused(Files.writeString(directory.resolve("queue"), "mix = get\ndistribution = oldest"), "distribution: only ascending keys");
        assertRefused(Files.writeString(directory.resolve("empty"), "# nothing\n"), "has no mix");
        assertRefused(Files.writeString(directory.resolve("twice"), "mix = get\nmix = put"), "mix is set 2 times");
        assertRefused(Files.writeString(directory.resolve("blank"), "mix = get\nthreads ="), "expected a whole number");
        assertRefused(Files.writeString(directory.resolve("pasted"), "mix\u00A0= get"), "'mix<U+00A0> = get': unknown key");
        assertRefused(directory, "is a directory");
        assertRefused(directory.resolve("tail"), "neither a file nor a built-in workload");
    }

    private static void assertRefused(final Path file, final String words) {
        final String message = assertThrows(IllegalArgumentException.class, () -> WorkloadFile.read(file.toString())).getMessage();
        assertTrue(message.startsWith(file.toString()) && message.contains(words), message);
    }

    @Test
    void shouldPrintEveryBuiltInWorkloadAsItIsReadAndGiveTheSuiteTheSameData() {
        for (final String name : WorkloadFile.BUILT_IN) {
            final Workload workload = WorkloadFile.read(name);
            assertTrue(!WorkloadFile.SERVICE.contains(name) || workload.valueSizes() == ValueSizes.SERVICE, name);
            assertEquals(text(workload), text(WorkloadFile.parse(name, WorkloadFile.builtInText(name))));
            assertEquals(text(workload), text(WorkloadFile.parse(name, text(workload))));
        }
    }
}
