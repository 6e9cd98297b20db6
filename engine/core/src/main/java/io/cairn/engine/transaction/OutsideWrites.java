package io.cairn.engine.transaction;

import io.cairn.engine.client.BulkLoader;
import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.client.MachineClient;
import io.cairn.engine.client.OpenTransaction;
import io.cairn.engine.client.TableIndex;
import io.cairn.engine.client.TypedTable;
import io.cairn.engine.client.attempt.TableView;

import java.lang.StackWalker.StackFrame;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The writes that one attempt's body made through a store instead of its transaction. They cannot be undone, so the body must not run again. Owned
 * by the thread that runs the body.
 */
final class OutsideWrites {
    private static final List<Class<?>> WRITERS =
        List.of(KeyValueTable.class, TypedTable.class, TableIndex.class, OpenTransaction.class, BulkLoader.class, MachineClient.class);

    /** The first write to each engine or client. Their clusters are compared later, because a client may learn its own only from the reply. */
    private final Map<TransactionGroup, String> firstWrites = new LinkedHashMap<>();

    /** Records the write that the current thread is making. */
    void add(final TransactionGroup group) {
        firstWrites.computeIfAbsent(group, absent -> describeCall());
    }

    /** Describes the first write to the engine or cluster of a group. Returns null if there was none. */
    String firstTo(final TransactionGroup own) {
        for (final Map.Entry<TransactionGroup, String> write : firstWrites.entrySet()) {
            if (own.sharesStateWith(write.getKey())) {
                return write.getValue();
            }
        }
        return null;
    }

    /** Names the body's outermost call of a store, and its place. Only messages depend on this. */
    private static String describeCall() {
        final List<StackFrame> frames = StackWalker.getInstance(StackWalker.Option.RETAIN_CLASS_REFERENCE)
            .walk(stack -> stack.takeWhile(frame -> frame.getDeclaringClass() != TransactionRunner.class).toList());
        int call = frames.size() - 2;
        // The last frame is the attempt's. Those next to it may wrap the body, as runTransaction does.
        while (call > 0 && offersWrites(frames.get(call))) {
            call--;
        }
        while (call > 0 && !offersWrites(frames.get(call))) {
            call--;
        }
        return frames.get(call).getMethodName() + " at " + frames.get(call + 1).toStackTraceElement();
    }

    private static boolean offersWrites(final StackFrame frame) {
        final Class<?> type = frame.getDeclaringClass().getNestHost();
        return type.isAnnotationPresent(TableView.class) || WRITERS.stream().anyMatch(writer -> writer.isAssignableFrom(type));
    }
}
