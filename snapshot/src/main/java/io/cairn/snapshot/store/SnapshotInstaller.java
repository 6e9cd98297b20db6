package io.cairn.snapshot.store;

import io.cairn.snapshot.SnapshotException;
import io.cairn.snapshot.SnapshotFile;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.catalog.ReadPace;
import io.cairn.snapshot.catalog.SnapshotContext;
import io.cairn.snapshot.catalog.SnapshotFinding;
import io.cairn.snapshot.catalog.SnapshotParity;
import io.cairn.snapshot.catalog.SnapshotVerifier;
import io.cairn.snapshot.directory.Publication;
import io.cairn.snapshot.format.Checksums;
import io.cairn.snapshot.format.FileBytes;
import io.cairn.snapshot.format.Findings;
import io.cairn.snapshot.format.MachineFiles;
import io.cairn.snapshot.format.SnapshotLayout;
import io.cairn.snapshot.parity.ParityWriter;
import io.cairn.snapshot.write.SnapshotBuild;
import io.cairn.wal.io.OpenMode;
import io.cairn.wal.io.StorageFile;
import io.cairn.wal.io.StorageIo;
import org.agrona.CloseHelper;
import org.agrona.DirectBuffer;

import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Receives a snapshot in checksummed chunks and publishes it like a locally written one. {@link SnapshotStore#install} creates the installer from the
 * sender's manifest. The snapshot is published only if all files match the lengths and checksums in that manifest.
 *
 * <p>The chunks of a file must arrive in offset order. Duplicates are ignored, so a sender that has lost its position can resend or ask
 * {@link #received}. A partly received snapshot does not survive a restart.
 *
 * <p>A crash leaves either a complete snapshot or a {@code .tmp} directory, which the next open deletes (see {@link Publication}). Runs on the
 * Snapshotter.
 */
public final class SnapshotInstaller implements AutoCloseable {
    private final SnapshotContext context;
    private final StorageIo io;
    private final SnapshotManifest manifest;
    private final Publication publication;
    private final Listener listener;
    private final ReadPace pace;
    private final boolean isPart;
    private final Map<String, Part> parts = new LinkedHashMap<>();
    private ParityWriter parity;
    private long syncBytes;
    private boolean isEnded;
    private boolean isCorrupt;

    /** @param isPart true if the snapshot is needed only as the base of a newer one, and its own chain is incomplete on this node. */
    SnapshotInstaller(
        final SnapshotContext context, final SnapshotManifest manifest, final boolean isPart, final ReadPace pace, final Listener listener) {
        this.isPart = isPart;
        this.context = context;
        this.pace = pace;
        this.manifest = manifest;
        this.listener = listener;
        io = context.storageIo();
        syncBytes = context.forceBytes();
        publication = new Publication(io, context.dir(), manifest.name());
    }

    /** Creates the temporary directory and the empty files. */
    void open() {
        try {
            SnapshotBuild.checkSpace(context, manifest.lengthBytes() + SnapshotParity.bytes(io, manifest));
            publication.open();
            parity = new ParityWriter(io, publication.directory());
            if (!MachineFiles.of(manifest.layout()).isEmpty()) {
                io.createDirectories(publication.directory().resolve(MachineFiles.DIRECTORY));
            }
            for (final SnapshotFile file : manifest.files()) {
                final Path path = publication.directory().resolve(file.name());
                parts.put(file.name(), new Part(file, io.open(path, OpenMode.CREATE_NEW)));
            }
        } catch (final RuntimeException e) {
            cancel();
            throw new SnapshotException("the snapshot " + manifest.name() + " cannot be received: " + e.getMessage(), e);
        }
    }

    /** Sets how many bytes are written between two fsyncs. The default is {@link SnapshotContext#forceBytes()}. */
    public void syncEvery(final long bytes) {
        syncBytes = bytes;
    }

    /** Returns the sender's manifest of the snapshot being received. */
    public SnapshotManifest manifest() {
        return manifest;
    }

    /** Returns how many bytes of the named file have been received, which is the position of the next chunk. */
    public long received(final String name) {
        return part(name).received;
    }

    /**
     * Verifies and writes a chunk.
     *
     * @param name the name of a file in the manifest.
     * @param position the chunk's position in that file.
     * @param chunk an off-heap buffer that holds {@code length} bytes at {@code offset}.
     * @param crc the chunk's CRC32C, computed by the sender.
     * @return false if the chunk is corrupt or would leave a gap; resend from {@link #received}.
     * @throws SnapshotException if the chunk does not fit the manifest or the write fails. The installation is then cancelled and its files are
     *     deleted.
     */
    public boolean onChunk(
        final String name, final long position, final DirectBuffer chunk, final int offset, final int length, final int crc) {
        return Checksums.of(chunk, offset, length) == crc && onChunk(name, position, chunk, offset, length);
    }

    /**
     * Like {@link #onChunk(String, long, DirectBuffer, int, int, int)}, for a chunk whose checksum the caller has already verified.
     *
     * @return false if the chunk would leave a gap.
     */
    public boolean onChunk(final String name, final long position, final DirectBuffer chunk, final int offset, final int length) {
        final Part part = part(name);
        if (position > part.received) {
            return false;
        }
        try {
            if (position < 0 || length < 0 || position + length > part.file.lengthBytes()) {
                throw new SnapshotException(name + " has " + part.file.lengthBytes() + " bytes, a chunk of " + length + " at " + position +
                    " is not in it");
            }
            final int known = (int)Math.min(length, part.received - position);
            if (length > known) {
                part.out.write(position + known, chunk, offset + known, length - known);
                part.unsyncedBytes += length - known;
                part.received = position + length;
                parity.of(name).add(position + known, chunk, offset + known, length - known);
                if (part.received == part.file.lengthBytes()) {
                    parity.of(name).end(part.received);
                }
            }
            if (part.unsyncedBytes >= syncBytes) {
                part.out.force();
                part.unsyncedBytes = 0;
            }
            return true;
        } catch (final RuntimeException e) {
            cancel();
            throw new SnapshotException("the snapshot " + manifest.name() + " could not be received: " + e.getMessage(), e);
        }
    }

    /**
     * Fsyncs the received files, verifies every byte against the manifest, and publishes the snapshot.
     *
     * @throws SnapshotException if data is missing or corrupt, or an I/O operation fails. The received files are then deleted.
     */
    public SnapshotManifest complete() {
        try {
            for (final Part part : parts.values()) {
                if (part.received < part.file.lengthBytes()) {
                    throw new SnapshotException(part.file.name() + " ends at " + part.received + " of " + part.file.lengthBytes() + " bytes");
                }
                part.out.force();
                part.out.close();
            }
            if (!MachineFiles.of(manifest.layout()).isEmpty()) {
                io.forceDirectory(publication.directory().resolve(MachineFiles.DIRECTORY));
            }
            final Findings findings = new Findings(manifest.name());
            new SnapshotVerifier(io, pace).checkFiles(context.dir(), publication.directory(), manifest, findings, isPart);
            if (!findings.isEmpty()) {
                isCorrupt = true;
                throw new SnapshotException("what was received is not what was announced: " + SnapshotFinding.of(findings).get(0));
            }
            if (isPart) {
                FileBytes.writeAll(io, publication.directory().resolve(SnapshotLayout.PART_NAME), new byte[0]);
            }
            publication.publish(SnapshotParity.finish(parity, manifest));
        } catch (final RuntimeException e) {
            cancel();
            throw new SnapshotException("the snapshot " + manifest.name() + " could not be installed: " + e.getMessage(), e);
        }
        isEnded = true;
        listener.onInstalled(manifest);
        return manifest;
    }

    /** Returns true if {@link #complete} has failed because the files do not match their checksums. */
    public boolean isCorrupt() {
        return isCorrupt;
    }

    /** Aborts the installation and deletes the received files. Does nothing if it has already ended. */
    public void cancel() {
        if (!isEnded) {
            isEnded = true;
            for (final Part part : parts.values()) {
                part.out.close();
            }
            CloseHelper.quietClose(parity);
            publication.discard();
            listener.onInstalled(null);
        }
    }

    /** Calls {@link #cancel()}. */
    @Override
    public void close() {
        cancel();
    }

    private Part part(final String name) {
        final Part part = parts.get(name);
        if (part == null || isEnded) {
            throw new SnapshotException(isEnded ? "the installation of " + manifest.name() + " is over" : "the manifest names no file " + name);
        }
        return part;
    }

    /** Notifies the store that an installation has ended. Implementations must not throw. */
    interface Listener {
        /** @param manifest the published snapshot, or null if the installation was cancelled. */
        void onInstalled(SnapshotManifest manifest);
    }

    /** A file that is being received. */
    private static final class Part {
        private final SnapshotFile file;
        private final StorageFile out;
        private long received;
        private long unsyncedBytes;

        Part(final SnapshotFile file, final StorageFile out) {
            this.file = file;
            this.out = out;
        }
    }
}
