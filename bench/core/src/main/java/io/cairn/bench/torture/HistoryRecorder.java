package io.cairn.bench.torture;

import io.cairn.engine.history.Operation;

import java.util.ArrayList;
import java.util.List;

/**
 * Records one client's operations and its longest time without a successful one. Written by the client's thread, and read after that thread has
 * ended.
 */
final class HistoryRecorder {
    private final List<Operation> operations = new ArrayList<>();
    private long lastAnswerNs = System.nanoTime();
    private long longestOutageNs;

    void add(final Operation operation) {
        operations.add(operation);
        if (operation.outcome() == Operation.Outcome.OK) {
            longestOutageNs = Math.max(longestOutageNs, operation.end() - lastAnswerNs);
            lastAnswerNs = operation.end();
        }
    }

    List<Operation> operations() {
        return operations;
    }

    long longestOutageNs() {
        return longestOutageNs;
    }
}
