package io.cairn.bench.baseline;

import io.cairn.bench.load.LatencyRecorder;
import org.HdrHistogram.Histogram;
import org.agrona.BufferUtil;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.MappedByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Collections;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.Map;

/**
 * Baseline for {@code group} durability: the time to write and fsync a single record, measured for each {@link Method}. No durable write on this disk
 * can be faster.
 *
 * <p>Each file is prepared like a log segment. It is filled with zeros, so that an fsync has no metadata to write. The zeros are written and fsynced
 * page by page, so that the page cache uses small folios and one record's fsync does not write back a large folio.
 *
 * <p>Records are contiguous, as in the log, and each call continues at the previous file position. The methods alternate in blocks, so that changes
 * in disk speed affect all of them equally.
 */
public final class FsyncBaseline implements AutoCloseable {
    /** A way to make a record durable. */
    public enum Method {
        /** Positional write, then {@code fdatasync}. */
        PWRITE_FDATASYNC,
        /** Store into the mapping, then {@code msync} of the record's pages. */
        STORE_MSYNC,
        /** Store into the mapping, then {@code fdatasync} of the file. */
        STORE_FDATASYNC
    }

    private static final int PAGE_BYTES = 4096;
    private static final int FILE_BYTES = 1 << 20;
    private static final int BLOCK = 25;
    private static final int WARM_UP = 20;

    private final int recordBytes;
    private final Map<Method, Histogram> histograms = new EnumMap<>(Method.class);
    private final Map<Method, Path> paths = new EnumMap<>(Method.class);
    private final Map<Method, FileChannel> channels = new EnumMap<>(Method.class);
    private final Map<Method, MappedByteBuffer> mappings = new EnumMap<>(Method.class);
    private final Map<Method, Integer> positions = new EnumMap<>(Method.class);
    private final ByteBuffer record;

    /**
     * Creates and prepares one file per method. {@link #close} deletes the files.
     *
     * @param directory a directory on the disk that would hold the log.
     * @param recordBytes the record length, including the header.
     * @throws IOException if the directory is not writable.
     */
    public FsyncBaseline(final Path directory, final int recordBytes) throws IOException {
        if (recordBytes < 1 || recordBytes > FILE_BYTES / 2) {
            throw new IllegalArgumentException("a record of " + recordBytes + " bytes does not fit the fsync baseline: 1 to " + FILE_BYTES / 2);
        }
        this.recordBytes = recordBytes;
        record = ByteBuffer.allocateDirect(recordBytes);
        for (int i = 0; i < recordBytes; i++) {
            record.put(i, (byte) (i | 1));
        }
        try {
            for (final Method method : Method.values()) {
                prepare(directory, method);
            }
        } catch (final IOException | RuntimeException ex) {
            close();
            throw ex;
        }
    }

    private void prepare(final Path directory, final Method method) throws IOException {
        final Path path = Files.createTempFile(directory, "force-floor-", ".bin");
        paths.put(method, path);
        final FileChannel channel = FileChannel.open(path, StandardOpenOption.READ, StandardOpenOption.WRITE);
        channels.put(method, channel);
        final ByteBuffer zeros = ByteBuffer.allocateDirect(PAGE_BYTES);
        for (int position = 0; position < FILE_BYTES; position += PAGE_BYTES) {
            zeros.clear();
            channel.write(zeros, position);
            channel.force(false);
        }
        channel.force(true);
        mappings.put(method, channel.map(FileChannel.MapMode.READ_WRITE, 0, FILE_BYTES));
        positions.put(method, 0);
        histograms.put(method, LatencyRecorder.newHistogram());
    }

    /**
     * Writes and fsyncs {@code syncsPerMethod} records with each method and records their latencies.
     *
     * @throws IOException if a write or fsync fails.
     */
    public void measure(final int syncsPerMethod) throws IOException {
        for (final Method method : Method.values()) {
            syncBlock(method, WARM_UP, false);
        }
        for (int done = 0; done < syncsPerMethod; done += BLOCK) {
            for (final Method method : Method.values()) {
                syncBlock(method, Math.min(BLOCK, syncsPerMethod - done), true);
            }
        }
    }

    /** Appends and fsyncs one record without recording its latency. */
    void appendAndSync(final Method method) throws IOException {
        syncBlock(method, 1, false);
    }

    private void syncBlock(final Method method, final int forces, final boolean isRecording) throws IOException {
        final FileChannel channel = channels.get(method);
        final MappedByteBuffer mapping = mappings.get(method);
        final Histogram histogram = histograms.get(method);
        int position = positions.get(method);
        for (int i = 0; i < forces; i++) {
            position = position + recordBytes > FILE_BYTES ? 0 : position;
            final long startNs = System.nanoTime();
            syncRecord(method, channel, mapping, position);
            final long elapsedNs = System.nanoTime() - startNs;
            if (isRecording) {
                histogram.recordValue(Math.min(elapsedNs, LatencyRecorder.HIGHEST_NS));
            }
            position += recordBytes;
        }
        positions.put(method, position);
    }

    private void syncRecord(final Method method, final FileChannel channel, final MappedByteBuffer mapping, final int position) throws IOException {
        record.clear();
        if (method == Method.PWRITE_FDATASYNC) {
            int written = 0;
            while (written < recordBytes) {
                written += channel.write(record, position + written);
            }
            channel.force(false);
            return;
        }
        mapping.put(position, record, 0, recordBytes);
        if (method == Method.STORE_MSYNC) {
            mapping.force(position, recordBytes);
        } else {
            channel.force(false);
        }
    }

    /** Returns the latencies measured for a method, in nanoseconds. */
    public Histogram histogram(final Method method) {
        return histograms.get(method);
    }

    /** Returns the method with the lowest median latency so far. */
    public Method fastest() {
        return Collections.min(histograms.keySet(), Comparator.comparingLong(method -> histogram(method).getValueAtPercentile(50)));
    }

    /** Returns the record length, including the header. */
    public int recordBytes() {
        return recordBytes;
    }

    /** Closes and deletes the files. */
    @Override
    public void close() throws IOException {
        mappings.values().forEach(BufferUtil::free);
        mappings.clear();
        for (final FileChannel channel : channels.values()) {
            channel.close();
        }
        for (final Path path : paths.values()) {
            Files.deleteIfExists(path);
        }
    }
}
