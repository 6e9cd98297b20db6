package io.cairn.snapshot.catalog;

import io.cairn.snapshot.SnapshotFile;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.format.PageIndex;
import io.cairn.snapshot.parity.ParityLayout;
import io.cairn.snapshot.parity.ParityWriter;
import io.cairn.wal.io.StorageIo;
import org.agrona.concurrent.UnsafeBuffer;

/** Completes and measures the parity of a snapshot. It is counted even where it is missing, because it is then about to be made. */
public final class SnapshotParity {
    /** More than a manifest without machine files takes, together with the directory of its parity. */
    private static final int MANIFEST_BYTES = 1024;

    private SnapshotParity() {
    }

    /** Adds the manifest after all other files, fsyncs the parity, and returns the manifest's text. */
    public static byte[] finish(final ParityWriter parity, final SnapshotManifest manifest) {
        final byte[] text = ManifestText.renderBounded(manifest);
        parity.of(SnapshotManifest.FILE_NAME).add(0, new UnsafeBuffer(text), 0, text.length);
        parity.of(SnapshotManifest.FILE_NAME).end(text.length);
        parity.finish(manifest.name(), ManifestText.checksum(manifest));
        return text;
    }

    /** Returns about the length of a snapshot's parity file. */
    public static long bytes(final StorageIo io, final SnapshotManifest manifest) {
        final ParityLayout layout = ParityLayout.of(io);
        long sum = MANIFEST_BYTES;
        for (final SnapshotFile file : manifest.files()) {
            sum += layout.bytesFor(file.name(), file.lengthBytes());
        }
        return sum;
    }

    /** Returns the parity that does not grow with the pages: their last row, and that of the manifest and of an index of this length. */
    public static long fixedBytes(final StorageIo io, final long indexBytes) {
        final ParityLayout layout = ParityLayout.of(io);
        return MANIFEST_BYTES + layout.rowLength() + layout.bytesFor(PageIndex.FILE_NAME, indexBytes);
    }
}
