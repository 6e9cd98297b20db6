package io.cairn.streams;

import org.apache.kafka.streams.StreamsConfig;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.AnnotatedElementContext;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.io.TempDirFactory;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;

import static org.junit.jupiter.api.Assertions.assertEquals;

/**
 * Every stateful operator gives the outputs and answers of RocksDB. {@code -Dstreams.seed} changes the input.
 */
@Tag("full")
class DslComparisonTest {
    private static final long SEED = Long.getLong("streams.seed", 1);

    @TempDir(factory = InMemory.class)
    private Path directory;

    /** The test driver of 3.9 makes RocksDB sync its files after every record, which takes minutes on a disk. */
    static final class InMemory implements TempDirFactory {
        @Override
        public Path createTempDirectory(final AnnotatedElementContext element, final ExtensionContext extension) throws IOException {
            final Path memory = Path.of("/dev/shm");
            final boolean hasRoom = Files.isWritable(memory) && Files.getFileStore(memory).getUsableSpace() > 512 << 20;
            return hasRoom ? Files.createTempDirectory(memory, "cairn-dsl") : Files.createTempDirectory("cairn-dsl");
        }
    }

    static Set<String> operators() {
        return DslOperators.all().keySet();
    }

    @ParameterizedTest
    @MethodSource("operators")
    void shouldEqualRocksDb(final String operator) throws IOException {
        DslComparison.compare(directory, operator, SEED, Map.of());
    }

    @Tag("soak")
    @ParameterizedTest
    @MethodSource("operators")
    void shouldEqualRocksDbWithTransactionalStores(final String operator) throws IOException {
        DslComparison.compare(directory, operator, SEED + 1, Map.of(
            StreamsConfig.PROCESSING_GUARANTEE_CONFIG, StreamsConfig.EXACTLY_ONCE_V2, StreamsConfig.TRANSACTIONAL_STATE_STORES_CONFIG, "true"));
    }

    @Tag("soak")
    @ParameterizedTest
    @MethodSource("operators")
    void shouldEqualRocksDbWithHeaders(final String operator) throws IOException {
        DslComparison.compare(directory, operator, SEED + 2, Map.of(StreamsConfig.DSL_STORE_FORMAT_CONFIG, "HEADERS"));
    }

    @Tag("soak")
    @Test
    void shouldEqualRocksDbOnTheOldestKafka() throws IOException, InterruptedException {
        try (JavaProcess comparison = JavaProcess.start(directory.resolve("output.txt"), OldKafka.classPath(), "512m",
            DslComparison.class.getName(), directory.toString(), Long.toString(SEED))) {
            assertEquals(0, comparison.await(), comparison::output);
        }
    }
}
