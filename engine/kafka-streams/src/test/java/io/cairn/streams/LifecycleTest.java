package io.cairn.streams;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

import static org.junit.jupiter.api.Assertions.assertEquals;

/**
 * The {@link Lifecycle} on a real broker, with both ways in which Kafka Streams keeps changelog offsets.
 */
@Tag("soak")
class LifecycleTest {
    @TempDir
    private Path directory;

    @Test
    void shouldEqualRocksDbOnTheNewestKafka() throws IOException, InterruptedException {
        run(JavaProcess.ownClassPath());
    }

    @Test
    void shouldEqualRocksDbOnTheOldestKafka() throws IOException, InterruptedException {
        run(OldKafka.classPath());
    }

    private void run(final List<String> classPath) throws IOException, InterruptedException {
        try (KafkaBroker broker = KafkaBroker.start(directory); JavaProcess lifecycle = JavaProcess.start(
            directory.resolve("lifecycle.txt"), classPath, "512m", Lifecycle.class.getName(), broker.address(), directory.toString())) {
            assertEquals(0, lifecycle.await(), lifecycle::output);
        }
    }
}
