package io.cairn.snapshot.cache;

import io.cairn.snapshot.directory.HeldSpace;
import io.cairn.wal.io.StorageIo;
import org.agrona.CloseHelper;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** The page files that an arena has open in the snapshot directory of another owner. Thread-safe. */
public final class HeldFiles {
    private final StorageIo io;
    private final Path dir;
    private final PageLocations locations;
    private final Set<String> released = ConcurrentHashMap.newKeySet();

    public HeldFiles(final StorageIo io, final Path dir, final PageLocations locations) {
        this.io = io;
        this.dir = dir;
        this.locations = locations;
    }

    /** Returns true if no file is open. */
    public boolean isEmpty() {
        return openFiles().isEmpty();
    }

    public HeldSpace measure() {
        final Map<String, Long> openBytes = new HashMap<>();
        openFiles().forEach(open -> openBytes.put(open.snapshot, open.file.size()));
        return HeldSpace.measure(io, dir, openBytes);
    }

    /** Closes the files of some snapshots. Their pages then read as damaged, unless they are cached. */
    public void release(final Set<String> snapshots) {
        openFiles().stream().filter(open -> snapshots.contains(open.snapshot)).forEach(open -> CloseHelper.quietClose(open.file));
        released.addAll(snapshots);
    }

    private List<OpenFile> openFiles() {
        final List<OpenFile> files = new ArrayList<>();
        locations.addFilesTo(files);
        files.removeIf(open -> released.contains(open.snapshot));
        return files;
    }
}
