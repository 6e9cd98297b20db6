package io.cairn.bench.process;

import org.junit.jupiter.api.Test;

import static org.junit.jupiter.api.Assertions.assertEquals;

final class ClassPathsTest {
    private static final String COMMON = "target/classes:lib/agrona-2.4.1.jar:lib/jackson-core-2.18.0.jar";
    private static final String ALL = COMMON + ":lib/kafka_2.13-4.4.0.jar:lib/rocksdbjni-11.8.1.jar:lib/jffi-1.3.14-native.jar:lib/grpc-core-1.6.jar";

    @Test
    void shouldGiveEachProductOnlyItsLibraries() {
        assertEquals(COMMON + ":lib/jffi-1.3.14-native.jar", ClassPaths.select(ALL, "cairn"));
        assertEquals(COMMON + ":lib/rocksdbjni-11.8.1.jar", ClassPaths.select(ALL, "rocksdb"));
        assertEquals("shaded-1.0.jar", ClassPaths.select("shaded-1.0.jar", "cairn"));
    }

    @Test
    void shouldKeepTheModulesOfAStoreAndLeaveOutTheTools() {
        final String store = COMMON + ":lib/cairn-core-1.0-SNAPSHOT.jar:lib/cairn-node-1.0.jar:lib/cairn-bench-peers-1.0.jar";
        assertEquals(store, ClassPaths.select(store + ":lib/cairn-cli-1.0.jar:lib/cairn-kafka-streams-1.0.jar", "cairn"));
    }
}
