package io.cairn.engine.lease;

import io.cairn.engine.client.KeyValueChange;
import io.cairn.engine.client.MachineClient;
import io.cairn.engine.lease.port.Backend;
import io.cairn.engine.lease.port.Scheduler;
import io.cairn.engine.lease.port.Watch;

import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;

import static java.nio.charset.StandardCharsets.US_ASCII;

/**
 * The thread of a {@link PrefixCache}: it loads one version of the keys and applies the changes after it.
 *
 * <p>A stream is silent both when nothing changes and when its member is cut off. So a linearizable query asks for the current log index. Once the
 * stream has passed that index in the same history, the rows are at least as new as the moment at which the query was sent. The query is urgent,
 * because the time that it spent behind the application's writes would count as staleness.
 *
 * <p>After a power loss another entry can have that index, and the stream throws only once it has reached a member again. So a stale cache also
 * compares its term with that of the store's position. That call may block, which is harmless once the listener knows of the staleness.
 */
final class PrefixFollower implements AutoCloseable {
    private static final long PROBE_NS = TimeUnit.MILLISECONDS.toNanos(250);
    private static final long POLL_NS = TimeUnit.MILLISECONDS.toNanos(100);

    private final Backend backend;
    private final String tableName;
    private final byte[] prefix;
    /** Told after each poll or failure whether the rows have changed. */
    private final Consumer<Boolean> onProgress;
    private final Scheduler scheduler;
    private volatile Runnable stopThread = () -> { };
    /** Guarded by this object's monitor. */
    private NavigableMap<byte[], byte[]> rows;
    /** The fields below are written by the caller of {@link #start}, and then only by the thread. */
    private volatile long currentAtNs;
    private volatile RuntimeException failure;
    private int tableId;
    private long historyId;
    private long loadedIndex;
    private long loadedTerm;
    private CompletableFuture<MachineClient.Answer> probe;
    private long probeSentNs;
    /** The stream's index when the probe was sent. An answer from before it shows that a power loss has undone entries of the cache. */
    private long probedIndex;
    private volatile boolean isClosed;

    PrefixFollower(final Backend backend, final String tableName, final byte[] prefix, final Consumer<Boolean> onProgress) {
        this.backend = backend;
        this.tableName = tableName;
        this.prefix = prefix;
        this.onProgress = onProgress;
        scheduler = backend.scheduler();
    }

    void start() {
        load();
        stopThread = scheduler.start(this::run, "cairn-prefix-cache");
    }

    synchronized <T> T read(final Function<NavigableMap<byte[], byte[]>, T> reader) {
        return reader.apply(rows);
    }

    long stalenessNs() {
        final long sinceNs = currentAtNs;
        return scheduler.nanoTime() - sinceNs;
    }

    RuntimeException failure() {
        return failure;
    }

    private void run() {
        for (boolean isLoaded = true; !isClosed; isLoaded = false) {
            try {
                if (!isLoaded) {
                    reload();
                }
                onProgress.accept(true);
                follow();
            } catch (final RuntimeException ex) {
                failure = ex;
                onProgress.accept(false);
            }
            scheduler.park(PROBE_NS);
        }
    }

    /** Waits for the store without blocking, so that the listener hears of staleness during an outage. */
    private void reload() {
        final CompletableFuture<MachineClient.Answer> reachable = Requests.probe(backend.ordered());
        while (!reachable.isDone() && !isClosed) {
            onProgress.accept(false);
            scheduler.park(POLL_NS);
        }
        backend.ordered().await(reachable);
        load();
    }

    private void load() {
        final long startNs = scheduler.nanoTime();
        final Backend.Loaded loaded = backend.load(tableName, prefix);
        synchronized (this) {
            rows = loaded.rows();
        }
        tableId = loaded.tableId();
        historyId = loaded.historyId();
        loadedIndex = loaded.index();
        loadedTerm = loaded.term();
        probe = null;
        probeSentNs = startNs;
        currentAtNs = startNs;
        failure = null;
    }

    /** Returns when the keys must be loaded again. */
    private void follow() {
        final List<KeyValueChange> changes = new ArrayList<>();
        try (Watch stream = backend.watch(loadedIndex + 1, historyId, loadedTerm, tableId, prefix, changes::add)) {
            while (!isClosed && stream.poll(POLL_NS)) {
                changes.removeIf(change -> change.tableId() != tableId);
                synchronized (this) {
                    changes.forEach(this::apply);
                }
                if (changes.stream().anyMatch(change -> change.kind() == KeyValueChange.Kind.DROP_TABLE)) {
                    onProgress.accept(true);
                    return;
                }
                confirm(stream);
                onProgress.accept(!changes.isEmpty());
                changes.clear();
            }
        }
    }

    private void confirm(final Watch stream) {
        final long appliedIndex = stream.nextIndex() - 1;
        if (probe == null && scheduler.nanoTime() - probeSentNs >= PROBE_NS) {
            probeSentNs = scheduler.nanoTime();
            probedIndex = appliedIndex;
            probe = Requests.probe(backend.urgent());
        } else if (probe != null && probe.isDone()) {
            try {
                final MachineClient.Answer answer = backend.urgent().await(probe);
                if (answer.index() > appliedIndex || backend.historyId() != historyId) {
                    return;
                }
                if (answer.index() >= probedIndex && !mayBeUndone(stream)) {
                    currentAtNs = probeSentNs;
                    failure = null;
                }
            } catch (final RuntimeException ex) {
                failure = ex;
            }
            probe = null;
        }
    }

    private boolean mayBeUndone(final Watch stream) {
        if (stalenessNs() <= PrefixCache.STALE_AFTER.toNanos()) {
            return false;
        }
        onProgress.accept(false);
        return stream.isInEarlierTerm();
    }

    private void apply(final KeyValueChange change) {
        switch (change.kind()) {
            case PUT -> rows.put(change.key(), change.value());
            case DELETE, EXPIRE -> rows.remove(change.key());
            case DELETE_RANGE -> (change.value().length == 0 ? rows.tailMap(change.key()) : rows.subMap(change.key(), change.value())).clear();
            case INCREMENT -> rows.compute(change.key(), (key, old) ->
                Long.toString((old == null ? 0 : Long.parseLong(new String(old, US_ASCII))) + change.number()).getBytes(US_ASCII));
            default -> rows.clear();
        }
    }

    @Override
    public void close() {
        isClosed = true;
        stopThread.run();
    }
}
