package io.cairn.snapshot.catalog;

import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.chain.ChainElement;
import io.cairn.snapshot.chain.PageCheck;
import io.cairn.snapshot.format.Findings;
import io.cairn.snapshot.format.MachineCheck;
import io.cairn.wal.io.StorageIo;
import org.agrona.CloseHelper;

import java.nio.file.Path;

/** Verifies every byte of the files that a manifest names, a slice at a time. Errors that may be transient are thrown. Not thread-safe. */
public final class SnapshotCheck implements AutoCloseable {
    /** Null if the page index or the page file's header is damaged. */
    final ChainElement element;

    private final ReadPace pace;
    private MachineCheck machine;
    private PageCheck pages;

    /** @param dir the snapshot's own directory. */
    SnapshotCheck(final StorageIo io, final Path dir, final SnapshotManifest manifest, final Findings findings, final ReadPace pace) {
        this(io, dir, manifest, findings, pace, -1);
    }

    /** @param failedPage the page of an earlier check's first finding, to continue there, or -1. The machine's files precede all pages. */
    public SnapshotCheck(
        final StorageIo io, final Path dir, final SnapshotManifest manifest, final Findings findings, final ReadPace pace, final int failedPage) {
        this.pace = pace;
        element = ChainElement.open(io, dir, manifest.layout(), findings);
        try {
            machine = failedPage >= 0 ? null : new MachineCheck(io, dir, manifest.layout(), findings);
            pages = element == null ? null : PageCheck.ofPagesFrom(element, Math.max(0, failedPage), pace::onRead);
        } catch (final RuntimeException e) {
            close();
            throw e;
        }
    }

    /** Returns false, and does nothing, once everything is checked. */
    public boolean checkSlice() {
        final long before = machine == null ? 0 : machine.bytesRead();
        if (machine != null && machine.checkSlice()) {
            pace.onRead(machine.bytesRead() - before);
            return true;
        }
        return pages != null && pages.checkSlice();
    }

    @Override
    public void close() {
        CloseHelper.quietCloseAll(pages, machine, element);
    }
}
