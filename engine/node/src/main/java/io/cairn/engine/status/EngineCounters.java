package io.cairn.engine.status;

import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.disk.DirectoryOwner;
import io.cairn.wal.io.disk.FileRefusal;
import org.agrona.CloseHelper;
import org.agrona.IoUtil;
import org.agrona.concurrent.EpochClock;
import org.agrona.concurrent.UnsafeBuffer;
import org.agrona.concurrent.errors.DistinctErrorLog;
import org.agrona.concurrent.status.AtomicCounter;
import org.agrona.concurrent.status.CountersManager;
import org.agrona.concurrent.status.CountersReader;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.Map;

/**
 * The counters and distinct error log of a running node. They live in memory, and {@link #flush} copies them to a file
 * ({@link CountersDescriptor}) that another process can read with {@link CountersView}. All counters are allocated at creation.
 *
 * <p>The thread that launches the node creates and closes this object. Each counter has one writing agent, which uses plain or release stores, unless
 * {@link EngineCounter} says otherwise. Recording an error allocates, so it is not for the data path. Close this object only after the agents have
 * stopped: {@link #close()} unmaps the memory, and a later access crashes the process.
 *
 * @hidden
 */
public final class EngineCounters implements AutoCloseable {
    private static final int COUNT = EngineCounter.values().length - 1 + AgentKind.values().length;
    private static final int FURTHER_COUNT = Math.max(0, COUNT - CountersDescriptor.COUNTERS_MAX);

    private final UnsafeBuffer buffer;
    private final CountersManager countersManager;
    /** The counters after the error log, or null if there are none. */
    private final CountersManager furtherManager;
    private final int furtherCount;
    private final DistinctErrorLog errorLog;
    private final Map<EngineCounter, AtomicCounter> counters = new EnumMap<>(EngineCounter.class);
    private final Map<AgentKind, AtomicCounter> dutyCycles = new EnumMap<>(AgentKind.class);
    /** Null if the counters are only in memory. Set before they are shared. */
    private CountersFile file;
    private boolean isClosed;

    /** @param furtherCount how many of the last counters are placed after the error log. */
    EngineCounters(final UnsafeBuffer buffer, final int errorLogLength, final int furtherCount, final int nodeId, final EpochClock clock) {
        this.buffer = buffer;
        this.furtherCount = furtherCount;
        CountersDescriptor.writeHeader(
            buffer, CountersDescriptor.statedErrorLogLength(errorLogLength, furtherCount), nodeId, ProcessIdentity.current(), clock.time());
        CountersDescriptor.furtherCounters(buffer, furtherCount);
        furtherManager = CountersDescriptor.furtherCounters(buffer, CountersManager::new);
        countersManager = new CountersManager(
            CountersDescriptor.metaData(buffer, CountersDescriptor.COUNTERS_MAX), CountersDescriptor.values(buffer, CountersDescriptor.COUNTERS_MAX));
        errorLog = new DistinctErrorLog(CountersDescriptor.errorLog(buffer, CountersDescriptor.COUNTERS_MAX, errorLogLength), clock);
        for (final EngineCounter counter : EngineCounter.values()) {
            if (counter.isPerAgent()) {
                for (final AgentKind agent : AgentKind.values()) {
                    dutyCycles.put(agent, allocate(counter, counter.label() + " " + agent.label(), nodeId, agent.ordinal()));
                }
            } else {
                counters.put(counter, allocate(counter, counter.label(), nodeId, CountersDescriptor.NO_AGENT));
            }
        }
        CountersDescriptor.publish(buffer);
    }

    private AtomicCounter allocate(final EngineCounter counter, final String label, final int nodeId, final int agent) {
        final CountersManager manager = counters.size() + dutyCycles.size() < COUNT - furtherCount ? countersManager : furtherManager;
        return manager.newCounter(label, counter.typeId(), CountersDescriptor.key(nodeId, agent));
    }

    private static int fileLength(final int errorLogLength) {
        return CountersDescriptor.fileLength(CountersDescriptor.statedErrorLogLength(errorLogLength, FURTHER_COUNT));
    }

    /**
     * Creates zeroed counters with a file, replacing any file from an earlier run. The caller must hold the data directory's lock.
     *
     * @param file the file to create, along with any missing parent directories.
     * @param errorLogLength the capacity of the error log, in bytes.
     * @param clock supplies the timestamps of errors.
     * @throws StatusException if the file cannot be created.
     */
    public static EngineCounters create(final Path file, final int errorLogLength, final int nodeId, final EpochClock clock) {
        EngineCounters created = null;
        try {
            DirectoryOwner.createDirectories(file.toAbsolutePath().getParent());
            DirectoryOwner.deleteIfExists(file);
            final CountersFile target = CountersFile.create(file, fileLength(errorLogLength), FURTHER_COUNT);
            created = new EngineCounters(target.memory, errorLogLength, FURTHER_COUNT, nodeId, clock);
            created.file = target;
            target.publish();
            return created;
        } catch (final IOException ex) {
            CloseHelper.close(created);
            final StorageException refusal = FileRefusal.of(file, "it cannot be made", ex);
            throw new StatusException(
                "counters file " + file + " cannot be created: " + FileRefusal.reason(file, ex) +
                    "; set counters.dir to a directory that can be written", refusal.kind() == StorageException.Kind.NO_SPACE);
        }
    }

    /**
     * Creates zeroed counters in memory, visible only to this process.
     *
     * @param errorLogLength the capacity of the error log, in bytes.
     * @param clock supplies the timestamps of errors.
     */
    public static EngineCounters inMemory(final int errorLogLength, final int nodeId, final EpochClock clock) {
        final ByteBuffer memory = ByteBuffer.allocateDirect(fileLength(errorLogLength));
        return new EngineCounters(new UnsafeBuffer(memory), errorLogLength, FURTHER_COUNT, nodeId, clock);
    }

    /** Returns a counter that is not per-agent. Look it up at startup, not on the data path. */
    public AtomicCounter counter(final EngineCounter counter) {
        final AtomicCounter found = counters.get(counter);
        if (found == null) {
            throw new IllegalArgumentException(counter + " exists once per agent");
        }
        return found;
    }

    /** Sets a sampled counter. */
    public void publish(final EngineCounter counter, final long value) {
        counter(counter).setRelease(value);
    }

    /** Writes the counters to their file if any has changed. Thread-safe. It may block on the volume. */
    public void flush() {
        if (file != null) {
            file.flush();
        }
    }

    /** Returns the counter of an agent's longest duty cycle, in nanoseconds. The agent updates it with {@code proposeMaxRelease}. */
    public AtomicCounter dutyCycleMax(final AgentKind agent) {
        return dutyCycles.get(agent);
    }

    /** Counts an error and records it in the error log, unless the error is new and the log is full. Thread-safe; allocates, and may block. */
    public void onError(final Throwable error) {
        counter(EngineCounter.ERRORS).increment();
        errorLog.record(error);
        if (file != null) {
            file.onError();
        }
    }

    /** Returns the distinct error log. */
    public DistinctErrorLog errorLog() {
        return errorLog;
    }

    /** Returns a reader of these counters, for an endpoint in this process. */
    public CountersReader reader() {
        return countersManager;
    }

    /** Returns a copy of all counters. Must not be called after {@link #close}. */
    public NodeStatus status() {
        return new NodeStatus(CounterSample.all(reader()), HistogramSample.all(reader()));
    }

    /** Unmaps the counters. The file remains, so that a stopped node's last values and errors can be read. Idempotent. */
    @Override
    public void close() {
        if (!isClosed) {
            isClosed = true;
            CloseHelper.close(file);
            final ByteBuffer memory = buffer.byteBuffer();
            buffer.wrap(0, 0);
            IoUtil.unmap(memory);
        }
    }
}
