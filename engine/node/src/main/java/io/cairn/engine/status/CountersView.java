package io.cairn.engine.status;

import io.cairn.wal.io.disk.FileRefusal;
import io.cairn.wal.io.disk.InterruptedChannels;
import org.agrona.BitUtil;
import org.agrona.IoUtil;
import org.agrona.concurrent.UnsafeBuffer;
import org.agrona.concurrent.errors.DistinctErrorLog;
import org.agrona.concurrent.errors.ErrorLogReader;
import org.agrona.concurrent.status.CountersReader;

import java.io.IOException;
import java.nio.MappedByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;

/** Reads the counters file of another process, which may have exited. Thread-safe. Reads after {@link #close()} throw {@link StatusException}. */
public final class CountersView implements AutoCloseable {
    private final Path file;
    private final MappedByteBuffer mapping;
    private final UnsafeBuffer buffer;
    private final CountersReader reader;
    private final UnsafeBuffer errorLog;
    private boolean isClosed;

    private CountersView(final Path file, final MappedByteBuffer mapping, final UnsafeBuffer buffer) {
        this.file = file;
        this.mapping = mapping;
        this.buffer = buffer;
        final int countersMax = CountersDescriptor.countersMax(buffer);
        reader = new CountersReader(CountersDescriptor.metaData(buffer, countersMax), CountersDescriptor.values(buffer, countersMax));
        errorLog = CountersDescriptor.errorLog(buffer, countersMax, CountersDescriptor.errorLogLength(buffer));
    }

    /**
     * One distinct error.
     *
     * @param count the number of times it was observed.
     * @param firstMs the time of the first observation, in milliseconds since the epoch.
     * @param lastMs the time of the last observation, in milliseconds since the epoch.
     * @param trace the exception's class, message and stack trace.
     */
    public record ErrorSample(int count, long firstMs, long lastMs, String trace) {
    }

    /**
     * Maps a counters file for reading.
     *
     * @throws StatusException if the file is missing, or is not a counters file of a supported version.
     */
    public static CountersView open(final Path file) {
        // Behind a directory that this user may not enter, the file is neither known to exist nor to be missing.
        if (Files.exists(file) ? !Files.isRegularFile(file) : Files.notExists(file)) {
            throw new StatusException(
                "no counters file " + file + "; name the data directory of a node, or the directory that its counters.dir names");
        }
        final MappedByteBuffer mapping;
        try (FileChannel channel = InterruptedChannels.open(file, StandardOpenOption.READ)) {
            mapping = channel.map(FileChannel.MapMode.READ_ONLY, 0, channel.size());
        } catch (final IOException ex) {
            throw new StatusException("counters file " + file + " cannot be read: " + FileRefusal.reason(file, ex));
        }
        final UnsafeBuffer buffer = new UnsafeBuffer(mapping);
        final String problem = problem(buffer);
        if (problem != null) {
            IoUtil.unmap(mapping);
            throw new StatusException(file + " " + problem);
        }
        return new CountersView(file, mapping, buffer);
    }

    private static String problem(final UnsafeBuffer buffer) {
        if (buffer.capacity() < CountersDescriptor.HEADER_LENGTH || !CountersDescriptor.isPublished(buffer)) {
            return "is not a counters file, or its node is just starting";
        }
        final int version = CountersDescriptor.version(buffer);
        if (version != CountersDescriptor.VERSION) {
            return "is a counters file of version " + version + "; this program reads version " + CountersDescriptor.VERSION;
        }
        final int countersMax = CountersDescriptor.countersMax(buffer);
        final int errorLogLength = CountersDescriptor.errorLogLength(buffer);
        final boolean plausible = countersMax > 0 && countersMax <= CountersDescriptor.COUNTERS_MAX && errorLogLength > 0 &&
            errorLogLength <= buffer.capacity() && CountersDescriptor.fileLength(errorLogLength) == buffer.capacity() &&
            CountersDescriptor.hasRoomForFurtherCounters(buffer);
        return plausible ? null : "is a damaged counters file: its length and its header disagree";
    }

    /** Returns the path of the counters file. */
    public Path file() {
        return file;
    }

    /** Returns the id of the node. */
    public synchronized int nodeId() {
        checkOpen();
        return CountersDescriptor.nodeId(buffer);
    }

    /** Returns the identity of the process that wrote the file. */
    public synchronized ProcessIdentity process() {
        checkOpen();
        return CountersDescriptor.process(buffer);
    }

    /** Returns the node's start time, in milliseconds since the epoch. */
    public synchronized long nodeStartMs() {
        checkOpen();
        return CountersDescriptor.nodeStartMs(buffer);
    }

    /** Returns the current value of each counter that this release knows, in the order of {@link EngineCounter}. */
    public synchronized List<CounterSample> samples() {
        checkOpen();
        return CounterSample.all(reader);
    }

    /** Returns the current latency histograms, in the order of {@link EngineHistogram}; empty if the node's release has none. */
    public synchronized List<HistogramSample> histograms() {
        checkOpen();
        return HistogramSample.all(reader);
    }

    /** Validates all record lengths in the error log, so that a damaged file cannot cause an out-of-bounds read. */
    private boolean isErrorLogIntact() {
        int offset = 0;
        while (offset + Integer.BYTES <= errorLog.capacity()) {
            final int length = errorLog.getInt(offset);
            if (length == 0) {
                return true;
            }
            if (length < DistinctErrorLog.ENCODED_ERROR_OFFSET || length > errorLog.capacity() - offset) {
                return false;
            }
            offset += BitUtil.align(length, DistinctErrorLog.RECORD_ALIGNMENT);
        }
        return true;
    }

    /**
     * Returns the distinct errors, in order of first observation.
     *
     * @throws StatusException if the file is damaged.
     */
    public synchronized List<ErrorSample> errors() {
        checkOpen();
        if (!isErrorLogIntact()) {
            throw new StatusException(file + " is a damaged counters file: its error log is invalid");
        }
        final List<ErrorSample> errors = new ArrayList<>();
        ErrorLogReader.read(errorLog, (count, firstMs, lastMs, trace) -> errors.add(new ErrorSample(count, firstMs, lastMs, trace)));
        return errors;
    }

    private void checkOpen() {
        if (isClosed) {
            throw new StatusException("the view of " + file + " is closed");
        }
    }

    @Override
    public synchronized void close() {
        if (!isClosed) {
            isClosed = true;
            IoUtil.unmap(mapping);
        }
    }
}
