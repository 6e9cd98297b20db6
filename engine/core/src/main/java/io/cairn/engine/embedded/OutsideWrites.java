package io.cairn.engine.embedded;

import io.cairn.engine.client.KeyValueTable;

import java.lang.StackWalker.StackFrame;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The writes that one attempt's body made through a store instead of its transaction. They cannot be undone, so the body must not run again. Owned
 * by the thread that runs the body.
 */
final class OutsideWrites {
    private static final Set<String> STORE_PACKAGES = Set.of(OutsideWrites.class.getPackageName(), KeyValueTable.class.getPackageName());
    private static final String FACADE = "io.cairn.engine.Cairn";
    /** The methods that open a table. They may write, but a second call changes nothing. */
    private static final Set<String> REPEATABLE = Set.of("createTable", "createTableAsync", "table");

    /** The first write to each engine or client. Their clusters are compared later, because a client may learn its own only from the reply. */
    private final Map<StoreGroup, String> firstWrites = new LinkedHashMap<>();

    /** Records the write that the current thread is making. */
    void add(final StoreGroup group) {
        final String write = firstWrites.containsKey(group) ? null : describeCall();
        if (write != null) {
            firstWrites.put(group, write);
        }
    }

    /** Describes the first write to the engine or cluster of a group. Returns null if there was none. */
    String firstTo(final StoreGroup own) {
        for (final Map.Entry<StoreGroup, String> write : firstWrites.entrySet()) {
            if (write.getKey() == own || own.historyId() != 0 && own.historyId() == write.getKey().historyId()) {
                return write.getValue();
            }
        }
        return null;
    }

    /** Names the method that the application called, and the place of the call. Returns null if that method may be repeated. */
    private static String describeCall() {
        final List<StackFrame> frames = StackWalker.getInstance().walk(stack -> stack.toList());
        int caller = 1;
        while (caller < frames.size() - 1 && isStoreFrame(frames.get(caller).getClassName())) {
            caller++;
        }
        final String method = frames.get(caller - 1).getMethodName();
        return REPEATABLE.contains(method) ? null : method + " at " + frames.get(caller).toStackTraceElement();
    }

    private static boolean isStoreFrame(final String className) {
        return FACADE.equals(className) || STORE_PACKAGES.contains(className.substring(0, Math.max(0, className.lastIndexOf('.'))));
    }
}
