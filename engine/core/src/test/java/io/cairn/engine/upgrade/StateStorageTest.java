package io.cairn.engine.upgrade;

import io.cairn.engine.Cairn;
import io.cairn.engine.EngineContext;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** A data directory opens although an older release left a scratch file in it. */
final class StateStorageTest {
    private static final byte[] KEY = {1};

    @ParameterizedTest
    @ValueSource(strings = {"memory", "file"})
    void shouldOpenWhenAnOlderVersionLeftAScratchFile(final String storage, @TempDir final Path dir) throws IOException {
        try (Cairn cairn = open(dir, storage)) {
            cairn.put(KEY, KEY);
        }
        final Path state = Files.createDirectory(dir.resolve("state"));
        final Path scratch = Files.write(state.resolve("pages-0.scratch"), new byte[4096]);
        final Path other = Files.write(state.resolve("notes.txt"), KEY);

        try (Cairn cairn = open(dir, storage)) {
            assertArrayEquals(KEY, cairn.get(KEY));
        }

        assertTrue(Files.exists(scratch));
        assertTrue(Files.exists(other));
    }

    private static Cairn open(final Path dir, final String storage) {
        return Cairn.open(new EngineContext().dataDirectory(dir).profile("small").set("state.storage", storage));
    }
}
