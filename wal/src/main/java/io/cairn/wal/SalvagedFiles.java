package io.cairn.wal;

import io.cairn.wal.io.OpenMode;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageFile;
import io.cairn.wal.io.StorageIo;
import io.cairn.wal.layout.SegmentDescriptor;
import org.agrona.UnsafeApi;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/** Stands in for a log's identity and stable file where they are damaged or missing, with what its segments tell. */
final class SalvagedFiles {
    final List<String> warnings = new ArrayList<>();
    final long clusterId;
    final LogMetadata metadata;
    /** True if nothing tells where the log should end. */
    final boolean isEndUnknown;

    SalvagedFiles(final StorageIo io, final Path dir) {
        final LogIdentity identity = readOrWarn(() -> LogIdentity.read(io, dir), "the segments are read without it");
        final LogMetadata stored = readOrWarn(() -> JudgedLog.metadata(io, dir), "the loss of the log's last segments would go unnoticed");
        final List<String> segments = io.list(dir).stream().filter(SegmentNames::isActive).sorted().toList();
        long lastClusterId = 0;
        long generation = 0;
        for (int i = 0; i < segments.size() && !warnings.isEmpty(); i++) {
            try (StorageFile file = io.open(dir.resolve(segments.get(i)), OpenMode.READ)) {
                final ChunkedFileReader bytes = ChunkedFileReader.forRecovery(SegmentDescriptor.PAGE_LENGTH, io, dir);
                final long header = bytes.open(file, SegmentDescriptor.PAGE_LENGTH).addressOf(0, SegmentDescriptor.SECTOR_LENGTH);
                if (SegmentDescriptor.isHeaderValid(header)) {
                    lastClusterId = UnsafeApi.getLong(header + SegmentDescriptor.CLUSTER_ID_OFFSET);
                    generation = UnsafeApi.getLong(header + SegmentDescriptor.GENERATION_OFFSET);
                }
                bytes.freeBuffer();
            }
        }
        clusterId = identity == null ? lastClusterId : identity.clusterId();
        isEndUnknown = stored == null;
        metadata = isEndUnknown ? new LogMetadata(segments.isEmpty() ? 1 : SegmentNames.baseIndex(segments.get(0)), generation) : stored;
    }

    private <T> T readOrWarn(final Supplier<T> read, final String consequence) {
        try {
            return read.get();
        } catch (final WalException refusal) {
            if (refusal.kind() == WalException.Kind.NEWER_VERSION || refusal.kind() == WalException.Kind.USAGE) {
                throw refusal;
            }
            warnings.add(refusal.finding() + "; " + consequence);
        } catch (final StorageException failure) {
            warnings.add(failure.getMessage() + "; " + consequence);
        }
        return null;
    }
}
