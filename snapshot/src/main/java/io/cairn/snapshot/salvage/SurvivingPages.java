package io.cairn.snapshot.salvage;

import io.cairn.fsm.page.DamagedPageException;
import io.cairn.fsm.page.FrozenRoot;
import io.cairn.fsm.salvage.PageSource;
import io.cairn.snapshot.format.Findings;
import io.cairn.snapshot.format.PageFile;
import io.cairn.snapshot.format.PageHeader;
import io.cairn.snapshot.format.PageIndex;
import io.cairn.snapshot.format.SnapshotLayout;
import io.cairn.snapshot.parity.RepairingFile;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.function.BiFunction;

/** The pages of a damaged chain. Each is read from the newest file that may store it, and never from an older one. Not thread-safe. */
public final class SurvivingPages implements PageSource {
    private final List<SurvivingRecords> elements = new ArrayList<>();
    private final List<DamagedFile> files = new ArrayList<>();
    private final FrozenRoot root;

    /**
     * @param chain newest first, up to the first snapshot that is missing.
     * @param origins gives a file by the names of its snapshot and of itself.
     */
    public SurvivingPages(final List<SnapshotLayout> chain, final BiFunction<String, String, RepairingFile.Origin> origins) {
        final PageHeader top = chain.get(0).header();
        root = new FrozenRoot(top.epoch(), top.catalogRoot(), top.pageCount(), top.livePages());
        final UnsafeBuffer bytes = new UnsafeBuffer(ByteBuffer.allocateDirect(Math.max(PageFile.HEADER_LENGTH, 3 * top.pageSize())));
        final UnsafeBuffer page = new UnsafeBuffer(ByteBuffer.allocateDirect(top.pageSize()));
        for (final SnapshotLayout layout : chain) {
            final Findings unused = new Findings(layout.name());
            try (DamagedFile indexFile = new DamagedFile(origins.apply(layout.name(), PageIndex.FILE_NAME))) {
                final IndexRemains index = new IndexRemains(indexFile, layout.header(), layout.file(PageIndex.FILE_NAME, unused), bytes);
                final DamagedFile file = new DamagedFile(origins.apply(layout.name(), PageFile.FILE_NAME));
                files.add(file);
                elements.add(new SurvivingRecords(file, layout.header(), layout.file(PageFile.FILE_NAME, unused), index, bytes, page));
            } catch (final RuntimeException failure) {
                close();
                throw failure;
            }
        }
    }

    @Override
    public byte[] read(final int pageId) {
        if (files.isEmpty()) {
            throw new DamagedPageException("this view is of a state with lost pages, which has since been closed or recovered; open a new view");
        }
        for (int i = 0; i < elements.size() && pageId >= 0; i++) {
            if (elements.get(i).claims(pageId)) {
                return elements.get(i).read(pageId);
            }
        }
        return null;
    }

    @Override
    public BitSet live() {
        return elements.get(0).live;
    }

    @Override
    public FrozenRoot root() {
        return root;
    }

    @Override
    public void close() {
        files.forEach(DamagedFile::close);
        files.clear();
    }
}
