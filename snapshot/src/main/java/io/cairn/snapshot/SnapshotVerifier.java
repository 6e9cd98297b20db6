package io.cairn.snapshot;

import io.cairn.snapshot.ManifestText.ManifestException;
import io.cairn.snapshot.chain.ChainElement;
import io.cairn.snapshot.chain.PageCheck;
import io.cairn.snapshot.directory.SnapshotNames;
import io.cairn.snapshot.format.FileBytes;
import io.cairn.snapshot.format.Findings;
import io.cairn.snapshot.format.MachineFiles;
import io.cairn.snapshot.format.PageFile;
import io.cairn.snapshot.format.PageIndex;
import io.cairn.snapshot.format.SnapshotLayout;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageIo;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Checks snapshots to the last byte without a store, so that it can look at the directory of a running node: manifest, every page, every byte
 * between pages, every block of every other file, files that should not be there, and the base of an increment.
 *
 * <p>Reads only. Any thread, one at a time.
 */
public final class SnapshotVerifier {
    private static final int CATALOG_ATTEMPTS = 2;

    private final StorageIo io;
    private final ReadPace pace;

    /**
     * Over a port.
     *
     * @param io where files are.
     */
    public SnapshotVerifier(final StorageIo io) {
        this(io, ReadPace.NONE);
    }

    SnapshotVerifier(final StorageIo io, final ReadPace pace) {
        this.io = io;
        this.pace = pace;
    }

    /**
     * Published snapshots of a directory, readable or not.
     *
     * @param dir the snapshot directory.
     * @return their names, oldest first.
     */
    public List<String> names(final Path dir) {
        final List<String> names = new ArrayList<>();
        for (final String name : io.list(dir)) {
            if (SnapshotNames.isSnapshot(name)) {
                names.add(name);
            }
        }
        return names;
    }

    /**
     * Finds out from the manifests alone which directories can be restored.
     *
     * @param dir the snapshot directory.
     * @return what they are. One that is neither restorable nor a part has an unreadable manifest, or lacks a directory that it needs.
     */
    public Survey survey(final Path dir) {
        final SnapshotCatalog catalog = readCatalog(dir, false);
        final Map<String, String> oldestNeeded = new HashMap<>();
        final Set<String> parts = new HashSet<>();
        for (final SnapshotManifest manifest : catalog.withParts()) {
            final List<SnapshotManifest> chain = catalog.chain(manifest);
            if (chain != null) {
                oldestNeeded.put(manifest.name(), chain.get(chain.size() - 1).name());
            } else if (catalog.isPart(manifest)) {
                parts.add(manifest.name());
            }
        }
        return new Survey(Map.copyOf(oldestNeeded), Set.copyOf(parts));
    }

    /**
     * The directories of {@link #names}, by what they are good for.
     *
     * @param oldestNeeded for each restorable snapshot, the oldest directory of its chain; its own name if it is a full one.
     * @param parts        those that only hold pages of newer snapshots, because older files that they needed were cleaned away.
     */
    public record Survey(Map<String, String> oldestNeeded, Set<String> parts) {
    }

    /**
     * Reads a manifest.
     *
     * @param dir  the snapshot directory.
     * @param name of the snapshot.
     * @return the manifest.
     * @throws SnapshotException with file and offset if it is damaged.
     */
    public SnapshotManifest manifest(final Path dir, final String name) {
        final Findings findings = new Findings(name);
        try {
            final SnapshotManifest manifest = readManifest(io, dir.resolve(name), findings);
            if (manifest != null) {
                return manifest;
            }
        } catch (final StorageException e) {
            findings.add(SnapshotManifest.FILE_NAME, 0, -1, e.getMessage());
        }
        throw new SnapshotException(SnapshotFinding.of(findings).get(0).toString());
    }

    /**
     * Reads the manifest of the snapshot that the findings name.
     *
     * @param dir of that snapshot.
     * @return null if it is damaged.
     * @throws SnapshotException if it is intact, but of another format.
     * @throws StorageException  if it cannot be read, for a reason that may pass.
     */
    static SnapshotManifest readManifest(final StorageIo io, final Path dir, final Findings findings) {
        try {
            final byte[] bytes = FileBytes.readAll(io, dir.resolve(SnapshotManifest.FILE_NAME), ManifestText.LENGTH_MAX);
            final SnapshotManifest manifest = ManifestText.parse(bytes);
            if (manifest.name().equals(findings.snapshot())) {
                return manifest;
            }
            findings.add(SnapshotManifest.FILE_NAME, 0, -1, "it is the manifest of " + manifest.name() + ": directories or files were swapped");
        } catch (final ManifestException e) {
            if (e.isOfAnotherFormat()) {
                throw new SnapshotException(dir.resolve(SnapshotManifest.FILE_NAME) + ": " + e.getMessage());
            }
            findings.add(SnapshotManifest.FILE_NAME, e.offset(), -1, e.getMessage());
        } catch (final StorageException e) {
            findings.add(SnapshotManifest.FILE_NAME, 0, -1, FileBytes.requireDamage(io, dir, e));
        }
        return null;
    }

    /**
     * Checks every byte of every file of a snapshot, and that what it is built on is there. The base's own files are checked when the base is
     * verified.
     *
     * @param dir  the snapshot directory.
     * @param name of the snapshot.
     * @return what is wrong, which may be that a file cannot be read now; empty if it is intact, or if a running node removed it meanwhile.
     */
    public List<SnapshotFinding> verify(final Path dir, final String name) {
        final Findings findings = new Findings(name);
        try {
            final SnapshotManifest manifest = readAnyManifest(dir.resolve(name), findings);
            if (manifest != null) {
                checkEntries(dir.resolve(name), manifest, findings);
                checkFiles(dir, dir.resolve(name), manifest, findings, false);
            }
        } catch (final StorageException e) {
            findings.add(String.valueOf(e.path() == null ? "" : e.path().getFileName()), 0, -1, e.getMessage());
        }
        return io.exists(dir.resolve(name)) ? SnapshotFinding.of(findings) : List.of();
    }

    /** As {@link #verify}, but finds only damage: files that do not belong there are ignored, and an error that may pass is thrown. */
    List<SnapshotFinding> findDamage(final Path dir, final String name) {
        final Findings findings = new Findings(name);
        final SnapshotManifest manifest = readAnyManifest(dir.resolve(name), findings);
        if (manifest != null) {
            checkFiles(dir, dir.resolve(name), manifest, findings, false);
        }
        return io.exists(dir.resolve(name)) ? SnapshotFinding.of(findings) : List.of();
    }

    private SnapshotManifest readAnyManifest(final Path dir, final Findings findings) {
        try {
            return readManifest(io, dir, findings);
        } catch (final SnapshotException e) {
            findings.add(SnapshotManifest.FILE_NAME, 0, -1, e.getMessage());
            return null;
        }
    }

    /**
     * As {@link #verify}, and every byte of what the snapshot is built on, without which it cannot be restored.
     *
     * @param dir   the snapshot directory.
     * @param name  of the snapshot.
     * @param known findings by name, of what was checked before; what is checked now is added, so that a base is read once for all built on it.
     * @return what is wrong; empty if it can be restored, or is an intact part of newer snapshots.
     */
    public List<SnapshotFinding> verifyChain(final Path dir, final String name, final Map<String, List<SnapshotFinding>> known) {
        final List<SnapshotFinding> found = new ArrayList<>(findings(dir, name, known));
        final SnapshotCatalog catalog = readCatalog(dir, false);
        final SnapshotManifest top = catalog.get(name);
        String below = top == null || catalog.chain(top) == null && catalog.isPart(top) ? null : base(catalog, name);
        for (int i = 0; below != null && i < SnapshotCatalog.CHAIN_LENGTH_MAX; i++) {
            if (!findings(dir, below, known).isEmpty()) {
                found.add(new SnapshotFinding(name, "", 0, -1, "it cannot be restored: " + below + ", which it is built on, is damaged"));
                return found;
            }
            below = below.equals(top.oldest()) ? null : base(catalog, below);
        }
        return found;
    }

    private List<SnapshotFinding> findings(final Path dir, final String name, final Map<String, List<SnapshotFinding>> known) {
        return known.computeIfAbsent(name, unknown -> verify(dir, unknown));
    }

    /** Null for a full one, and where the manifest cannot be read, which is a finding already. */
    private static String base(final SnapshotCatalog catalog, final String name) {
        final SnapshotManifest manifest = catalog.get(name);
        if (manifest == null || !manifest.isIncremental()) {
            return null;
        }
        final SnapshotManifest base = catalog.base(manifest);
        return base == null ? manifest.base().orElseThrow().name() : base.name();
    }

    /** The snapshots of a directory whose manifests this program can read. If strict, an error that may pass is thrown. */
    private SnapshotCatalog readCatalog(final Path dir, final boolean isStrict) {
        final SnapshotCatalog catalog = new SnapshotCatalog();
        for (final String name : names(dir)) {
            try {
                final SnapshotManifest manifest = readManifest(io, dir.resolve(name), new Findings(name));
                if (manifest != null) {
                    catalog.add(manifest);
                }
            } catch (final SnapshotException ignore) {
                // It has a newer format, which verifying that snapshot reports.
            } catch (final StorageException e) {
                if (isStrict) {
                    throw e;
                }
            }
        }
        CatalogReader.markParts(io, dir, catalog);
        return catalog;
    }

    /**
     * Checks every file that a manifest names, wherever its directory is, and that what it is built on is among the snapshots.
     *
     * @param mayBePart true if its chain may be incomplete although no newer snapshot is there yet.
     */
    void checkFiles(final Path snapshots, final Path dir, final SnapshotManifest manifest, final Findings findings, final boolean mayBePart) {
        try {
            MachineFiles.check(io, dir, manifest.layout(), findings);
        } catch (final StorageException e) {
            findings.add(String.valueOf(e.path() == null ? "" : e.path().getFileName()), 0, -1, FileBytes.requireDamage(io, dir, e));
        }
        final ChainElement element = ChainElement.open(io, dir, manifest.layout(), findings);
        if (element != null) {
            try (element) {
                PageCheck.checkPages(element, pace::onRead);
                checkBase(snapshots, manifest, element, mayBePart);
            } catch (final StorageException e) {
                element.onReadFailed(0, -1, e);
            } catch (final SnapshotException e) {
                findings.add(PageFile.FILE_NAME, 0, -1, e.getMessage());
            }
        }
    }

    private void checkEntries(final Path dir, final SnapshotManifest manifest, final Findings findings) {
        final Set<String> expected = new HashSet<>();
        expected.add(SnapshotManifest.FILE_NAME);
        expected.add(SnapshotLayout.PART_NAME);
        boolean machine = false;
        for (final SnapshotFile file : manifest.files()) {
            final boolean below = file.name().startsWith(MachineFiles.DIRECTORY + '/');
            machine |= below;
            expected.add(file.name());
        }
        for (final String entry : io.list(dir)) {
            if (!expected.contains(entry) && !(machine && entry.equals(MachineFiles.DIRECTORY))) {
                findings.add(entry, 0, -1, "the manifest names no such file");
            }
        }
        if (machine) {
            for (final String entry : io.list(dir.resolve(MachineFiles.DIRECTORY))) {
                if (!expected.contains(MachineFiles.relativePath(entry))) {
                    findings.add(MachineFiles.relativePath(entry), 0, -1, "the manifest names no such file");
                }
            }
        }
    }

    private void checkBase(final Path dir, final SnapshotManifest manifest, final ChainElement element, final boolean mayBePart) {
        if (!manifest.isIncremental()) {
            return;
        }
        SnapshotCatalog catalog = readCatalog(dir, true);
        // A running node may have published a snapshot and removed this one's oldest file while the directory was read.
        for (int i = 0; i < CATALOG_ATTEMPTS && !mayBePart && catalog.chain(manifest) == null && !catalog.isPart(manifest); i++) {
            catalog = readCatalog(dir, true);
        }
        if (catalog.chain(manifest) == null && !mayBePart && !catalog.isPart(manifest)) {
            element.findings().add(
                SnapshotManifest.FILE_NAME, 0, -1, "its base snapshot is missing or has changed: base " + catalog.missingBase(manifest));
        } else if (catalog.base(manifest) != null) {
            checkInherited(dir, catalog.base(manifest), element);
        }
    }

    /** Pages that are live but not stored must be live in the base. */
    private void checkInherited(final Path dir, final SnapshotManifest base, final ChainElement element) {
        try (PageIndex index = PageIndex.load(io, dir.resolve(base.name()), base.layout(), new Findings(base.name()))) {
            if (index != null) {
                PageCheck.checkInherited(element, index);
            }
        } catch (final StorageException e) {
            // A base that is damaged, or was removed meanwhile, is no damage of this snapshot.
            FileBytes.requireDamage(io, dir.resolve(base.name()), e);
        }
    }
}
