package com.example.graph;

import io.cairn.engine.Cairn;
import io.cairn.engine.EngineContext;
import io.cairn.engine.client.KeyValueStore;

import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** JanusGraph may open a directory several times in one process, and Cairn locks it. So they share one store, which the last user closes. */
final class SharedStore {
    private static final Map<Path, SharedStore> BY_DIRECTORY = new ConcurrentHashMap<>();

    private final Path directory;
    /** Null while it has no users. */
    private Cairn cairn;
    private int users;

    private SharedStore(final Path directory) {
        this.directory = directory;
    }

    static SharedStore of(final Path directory) {
        return BY_DIRECTORY.computeIfAbsent(directory.toAbsolutePath().normalize(), SharedStore::new);
    }

    /** The context of the first user applies. */
    synchronized KeyValueStore acquire(final EngineContext context) {
        if (users == 0) {
            cairn = Cairn.open(context.dataDirectory(directory));
        }
        users++;
        return cairn;
    }

    synchronized void release() {
        if (--users == 0) {
            cairn.close();
            cairn = null;
        }
    }
}
