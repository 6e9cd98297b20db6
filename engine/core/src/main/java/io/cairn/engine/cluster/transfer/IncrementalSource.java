package io.cairn.engine.cluster.transfer;

import java.nio.file.Path;

/** An incremental snapshot in a temporary file, ready to be sent. Closing it deletes the file. Owned by the Snapshotter's thread. */
final class IncrementalSource implements TransferSource {
    private final IncrementalFiles files;
    private final Path path;
    private final IncrementalHeader header;

    IncrementalSource(final IncrementalFiles files, final Path path, final IncrementalHeader header) {
        this.files = files;
        this.path = path;
        this.header = header;
    }

    @Override
    public long index() {
        return header.index();
    }

    @Override
    public int itemCount() {
        return 1;
    }

    @Override
    public boolean isIncremental() {
        return true;
    }

    @Override
    public String name() {
        return "increment from entry " + header.baseIndex() + " to entry " + header.index();
    }

    @Override
    public TransferStream open(final int item) {
        final TransferStream stream = new TransferStream(header.encode(), new long[] {header.lengthBytes()}, only -> files.open(path));
        stream.open(0);
        return stream;
    }

    @Override
    public void close() {
        files.delete(path);
    }
}
