package io.cairn.bench.peers.log;

import io.cairn.bench.peers.LibraryVersion;
import net.openhft.chronicle.bytes.Bytes;
import net.openhft.chronicle.bytes.SyncMode;
import net.openhft.chronicle.queue.ChronicleQueue;
import net.openhft.chronicle.queue.ExcerptAppender;
import net.openhft.chronicle.queue.RollCycles;
import net.openhft.chronicle.queue.impl.single.SingleChronicleQueueBuilder;
import org.agrona.CloseHelper;
import org.agrona.DirectBuffer;

import java.nio.file.Path;

/** Chronicle Queue as a log. Records are written to a memory-mapped file, and each is synced in turns with fsync. Not thread-safe. */
final class ChronicleLog implements RecordLog {
    private final int recordBytes;
    private ChronicleQueue queue;
    private ExcerptAppender appender;
    private Bytes<?> bytes;
    private boolean isSynced;

    ChronicleLog(final int recordBytes) {
        this.recordBytes = recordBytes;
    }

    @Override
    public String configuration() {
        return "Chronicle Queue " + LibraryVersion.fromJarName(ChronicleQueue.class)
            + ", FAST_DAILY, raw bytes, forced: syncMode SYNC and sync() after "
            + "each record; analytics off";
    }

    @Override
    public void open(final Path directory, final boolean shouldSync) {
        System.setProperty("chronicle.analytics.disable", "true");
        System.setProperty("chronicle.announcer.disable", "true");
        isSynced = shouldSync;
        queue = SingleChronicleQueueBuilder.binary(directory).rollCycle(RollCycles.FAST_DAILY)
            .syncMode(isSynced ? SyncMode.SYNC : SyncMode.ASYNC).build();
        appender = queue.createAppender();
        bytes = Bytes.allocateDirect(recordBytes);
    }

    @Override
    public void append(final DirectBuffer record) {
        write(record);
        if (isSynced) {
            appender.sync();
        }
    }

    private void write(final DirectBuffer record) {
        bytes.clear();
        for (int i = 0; i < recordBytes; i += Long.BYTES) {
            bytes.writeLong(record.getLong(i));
        }
        appender.writeBytes(bytes);
    }

    @Override
    public void appendGroup(final DirectBuffer record, final int records) {
        for (int i = 0; i < records; i++) {
            write(record);
        }
    }

    @Override
    public void close() {
        if (bytes != null) {
            bytes.releaseLast();
            bytes = null;
        }
        CloseHelper.closeAll(appender, queue);
        appender = null;
        queue = null;
    }
}
