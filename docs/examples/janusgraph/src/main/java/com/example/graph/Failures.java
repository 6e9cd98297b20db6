package com.example.graph;

import io.cairn.engine.client.EngineException;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.TransactionConflictException;
import org.janusgraph.diskstorage.BackendException;
import org.janusgraph.diskstorage.PermanentBackendException;
import org.janusgraph.diskstorage.locking.PermanentLockingException;

import java.util.function.Supplier;

/** Translates Cairn's exceptions. None becomes a temporary one, because JanusGraph would then repeat a commit whose outcome may be unknown. */
final class Failures {
    /** JanusGraph's suites look for these words. */
    static final String MISMATCH = "Expected value mismatch for ";

    private Failures() {
    }

    static <T> T call(final Supplier<T> request) throws BackendException {
        try {
            return request.get();
        } catch (final TransactionConflictException ex) {
            throw new PermanentLockingException(MISMATCH + "a locked row", ex);
        } catch (final KeyValueException | EngineException | IllegalStateException ex) {
            throw new PermanentBackendException(ex.getMessage(), ex);
        }
    }

    static void run(final Runnable request) throws BackendException {
        call(() -> {
            request.run();
            return null;
        });
    }
}
