package io.cairn.snapshot.catalog;

import io.cairn.snapshot.SnapshotException;
import io.cairn.snapshot.SnapshotFile;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.catalog.ManifestText.ManifestException;
import io.cairn.snapshot.chain.ChainElement;
import io.cairn.snapshot.chain.PageCheck;
import io.cairn.snapshot.directory.SnapshotNames;
import io.cairn.snapshot.format.FileBytes;
import io.cairn.snapshot.format.Findings;
import io.cairn.snapshot.format.MachineFiles;
import io.cairn.snapshot.format.PageFile;
import io.cairn.snapshot.format.PageIndex;
import io.cairn.snapshot.format.SnapshotLayout;
import io.cairn.snapshot.parity.ParityFile;
import io.cairn.snapshot.parity.ParityLayout;
import io.cairn.snapshot.parity.Repair;
import io.cairn.snapshot.parity.RepairingFile;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageIo;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Verifies snapshots without opening a store, so it can inspect the directory of a running node. It checks the manifest, every page, the padding
 * between pages, every block of the other files, unexpected files, and the base of an incremental snapshot.
 *
 * <p>It never writes. Any thread may use it, but only one at a time.
 */
public final class SnapshotVerifier {
    private static final int CATALOG_ATTEMPTS = 2;
    private static final Consumer<Repair> UNREPORTED = repair -> { };

    private final StorageIo io;
    private final ReadPace pace;
    /** The damage beyond the parity in snapshots that {@link #verify} has last found damaged. */
    private final Map<Path, List<SnapshotFinding>> lossesByPath = new HashMap<>();
    /** Null unless {@link #assumeUnchanging} was called. */
    private Map<Path, SnapshotCatalog> catalogsByPath;

    /** Creates a verifier that reads files through {@code io}. */
    public SnapshotVerifier(final StorageIo io) {
        this(io, ReadPace.NONE);
    }

    /** Creates a verifier that reports each read of pages to {@code pace}. */
    public SnapshotVerifier(final StorageIo io, final ReadPace pace) {
        this.io = io;
        this.pace = pace;
    }

    /** Declares that nobody changes the directories, so that their manifests are read once, and not again for each snapshot of a chain. */
    public SnapshotVerifier assumeUnchanging() {
        catalogsByPath = new HashMap<>();
        return this;
    }

    /** Returns the names of the published snapshots in a directory, oldest first, whether or not they are readable. */
    public List<String> names(final Path dir) {
        return io.list(dir).stream().filter(SnapshotNames::isSnapshot).collect(Collectors.toList());
    }

    /**
     * Returns what tells a snapshot's file from another intact one at the same path. That is empty except for the parity, which can be written again
     * with its records in another order. Returns null for parity that cannot be used.
     *
     * @hidden
     */
    public String variantOf(final Path snapshot, final String file) {
        if (!file.equals(ParityLayout.FILE_NAME)) {
            return "";
        }
        try (ParityFile parity = ParityFile.open(io, snapshot, snapshot.getFileName().toString())) {
            return parity == null ? null : "-" + Integer.toHexString(parity.directoryChecksum());
        }
    }

    /**
     * Determines from the manifests alone which snapshots in a directory can be restored. A snapshot that is absent from the result has an unreadable
     * manifest or a missing base.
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
     * Classifies the snapshots of a directory.
     *
     * @param oldestNeeded maps each restorable snapshot to the oldest snapshot of its chain; a full snapshot maps to itself.
     * @param parts the snapshots that only hold pages for newer ones, because cleaning has deleted their own bases.
     */
    public record Survey(Map<String, String> oldestNeeded, Set<String> parts) {
    }

    /**
     * Reads the manifest of the named snapshot in the snapshot directory {@code dir}.
     *
     * @throws SnapshotException if the manifest is damaged; the message gives the file and offset.
     */
    public SnapshotManifest manifest(final Path dir, final String name) {
        return manifest(dir, name, repaired -> { });
    }

    /** Like {@link #manifest(Path, String)}, and tells a listener if the manifest was read with the help of its parity. */
    public SnapshotManifest manifest(final Path dir, final String name, final Consumer<SnapshotFinding> onRepair) {
        final Repairs repairs = new Repairs();
        final Findings findings = new Findings(name, repairs);
        try {
            final SnapshotManifest manifest = readManifest(io, dir.resolve(name), findings);
            if (manifest != null) {
                repairs.pending().stream().map(Repairs::describe).forEach(onRepair);
                return manifest;
            }
        } catch (final StorageException e) {
            findings.add(SnapshotManifest.FILE_NAME, 0, -1, e.getMessage());
        }
        throw new SnapshotException(SnapshotFinding.of(findings).get(0).toString());
    }

    /**
     * Reads the manifest in a snapshot's own directory {@code dir}, and checks that its name matches that of {@code findings}.
     *
     * @return the manifest, or null if it is damaged.
     * @throws SnapshotException if the manifest is intact but has an unsupported format.
     * @throws StorageException if the read fails with an error that may be transient.
     */
    public static SnapshotManifest readManifest(final StorageIo io, final Path dir, final Findings findings) {
        try {
            return FileBytes.readVerified(io, dir, SnapshotManifest.FILE_NAME, findings,
                (file, found) -> parseManifest(FileBytes.readAll(file, ManifestText.LENGTH_MAX), dir, found));
        } catch (final StorageException e) {
            final byte[] copy = e.kind() == StorageException.Kind.NOT_FOUND ? manifestFromParity(io, dir, findings) : null;
            if (copy != null) {
                return parseManifest(copy, dir, findings);
            }
            findings.add(SnapshotManifest.FILE_NAME, 0, -1, FileBytes.requireDamage(io, dir, e));
            return null;
        }
    }

    /** Returns the text of a missing manifest and reports the repair, or returns null if the findings allow none or the parity is lost too. */
    private static byte[] manifestFromParity(final StorageIo io, final Path dir, final Findings findings) {
        final RepairingFile.Origin origin = findings.origin(io, dir, SnapshotManifest.FILE_NAME);
        try (ParityFile parity = origin == null ? null : ParityFile.open(io, dir, origin.snapshot())) {
            final byte[] copy = parity == null ? null : parity.copyOf(origin.name());
            if (copy != null) {
                origin.onRepair().accept(new Repair(origin.snapshot(), origin.name(), 0));
            }
            return copy;
        }
    }

    private static SnapshotManifest parseManifest(final byte[] text, final Path dir, final Findings findings) {
        try {
            final SnapshotManifest manifest = ManifestText.parse(text);
            if (manifest.name().equals(findings.snapshot())) {
                return manifest;
            }
            findings.add(SnapshotManifest.FILE_NAME, 0, -1, "it is the manifest of " + manifest.name() + ": directories or files were swapped");
        } catch (final ManifestException e) {
            if (e.isOtherFormat()) {
                throw new SnapshotException(dir.resolve(SnapshotManifest.FILE_NAME) + ": " + e.getMessage());
            }
            findings.add(SnapshotManifest.FILE_NAME, e.offset(), -1, e.getMessage());
        }
        return null;
    }

    /**
     * Verifies every byte of the named snapshot in {@code dir}, and checks that its bases exist. The files of the bases are not verified.
     * Damage is reported even if parity repairs it.
     *
     * @return the problems found, including read errors. The list is empty if the snapshot is intact, or if a running node deleted it during the
     *     check.
     */
    public List<SnapshotFinding> verify(final Path dir, final String name) {
        lossesByPath.remove(dir.resolve(name));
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

    /** Like {@link #verify}, but reports only damage beyond the parity. It ignores unexpected files, and throws errors that may be transient. */
    public List<SnapshotFinding> findDamage(final Path dir, final String name) {
        return findDamage(dir, new Findings(name, UNREPORTED));
    }

    /** Like {@link #findDamage(Path, String)}, and gives {@code onRepairable} a finding for each damaged file that the parity makes up for. */
    public List<SnapshotFinding> findDamage(final Path dir, final String name, final Consumer<SnapshotFinding> onRepairable) {
        final Repairs repairs = new Repairs();
        final List<SnapshotFinding> found = findDamage(dir, new Findings(name, repairs));
        if (found.isEmpty()) {
            repairs.pending().stream().map(Repairs::describe).forEach(onRepairable);
        }
        return found;
    }

    /** Returns true if the named snapshot has parity, and all of it can be read and is intact. */
    public boolean hasIntactParity(final Path dir, final String name) {
        try (ParityFile parity = ParityFile.open(io, dir.resolve(name), name)) {
            return parity != null && IntStream.range(0, parity.groupCount()).allMatch(parity::isIntact);
        } catch (final StorageException unreadable) {
            return false;
        }
    }

    public List<SnapshotFinding> findDamage(final Path dir, final Findings findings) {
        final String name = findings.snapshot();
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
     * Like {@link #verify}, but also verifies every byte of the snapshot's bases.
     *
     * @param known the findings of snapshots verified earlier, by name. New results are added, so that a shared base is read only once.
     * @return the problems found. The list is empty if the snapshot is restorable, or is intact and only holds pages for newer snapshots.
     */
    public List<SnapshotFinding> verifyChain(final Path dir, final String name, final Map<String, List<SnapshotFinding>> known) {
        final List<SnapshotFinding> found = new ArrayList<>(findings(dir, name, known));
        final SnapshotCatalog catalog = readCatalog(dir, false);
        final SnapshotManifest top = catalog.get(name);
        String below = top == null || catalog.chain(top) == null && catalog.isPart(top) ? null : base(catalog, name);
        for (int i = 0; below != null && i < SnapshotCatalog.CHAIN_LENGTH_MAX; i++) {
            if (isLost(dir, below, known)) {
                found.add(new SnapshotFinding(name, "", 0, -1, "it cannot be restored: " + below + ", which it is built on, is damaged"));
                return found;
            }
            below = below.equals(top.oldest()) ? null : base(catalog, below);
        }
        return found;
    }

    /**
     * Returns true if a snapshot's own files have damage beyond their parity, or cannot be read.
     *
     * @param known as for {@link #verifyChain}.
     */
    public boolean isLost(final Path dir, final String name, final Map<String, List<SnapshotFinding>> known) {
        try {
            return !findings(dir, name, known).isEmpty() && !lossesByPath.computeIfAbsent(dir.resolve(name), path -> findDamage(dir, name)).isEmpty();
        } catch (final StorageException unreadable) {
            return true;
        }
    }

    private List<SnapshotFinding> findings(final Path dir, final String name, final Map<String, List<SnapshotFinding>> known) {
        return known.computeIfAbsent(name, unknown -> verify(dir, unknown));
    }

    /** Returns the name of a snapshot's base, or null if it is a full snapshot or its manifest is unreadable, which has been reported already. */
    private static String base(final SnapshotCatalog catalog, final String name) {
        final SnapshotManifest manifest = catalog.get(name);
        if (manifest == null || !manifest.isIncremental()) {
            return null;
        }
        final SnapshotManifest base = catalog.base(manifest);
        return base == null ? manifest.base().orElseThrow().name() : base.name();
    }

    /** Builds a catalog of the snapshots whose manifests this build can read. If {@code isStrict}, errors that may be transient are thrown. */
    private SnapshotCatalog readCatalog(final Path dir, final boolean isStrict) {
        final SnapshotCatalog catalog = new SnapshotCatalog();
        for (final String name : names(dir)) {
            try {
                final SnapshotManifest manifest = readManifest(io, dir.resolve(name), new Findings(name, UNREPORTED));
                if (manifest != null) {
                    catalog.add(manifest);
                }
            } catch (final SnapshotException ignore) {
                // The snapshot has a newer format. That is reported when the snapshot itself is verified.
            } catch (final StorageException e) {
                if (isStrict) {
                    throw e;
                }
            }
        }
        SnapshotCatalogReader.markParts(io, dir, catalog);
        return catalog;
    }

    /**
     * Verifies every file that the manifest lists in {@code dir}, and checks that the snapshot's bases exist in {@code snapshots}.
     *
     * @param mayBePart true to accept an incomplete chain even though no newer snapshot exists yet.
     */
    public void checkFiles(final Path snapshots, final Path dir, final SnapshotManifest manifest, final Findings findings, final boolean mayBePart) {
        try (SnapshotCheck check = new SnapshotCheck(io, dir, manifest, findings, pace)) {
            while (check.checkSlice()) {
                continue;
            }
            try {
                if (check.element != null) {
                    checkBase(snapshots, manifest, check.element, mayBePart);
                }
            } catch (final StorageException e) {
                check.element.onReadFailed(0, -1, e);
            }
        } catch (final SnapshotException e) {
            findings.add(PageFile.FILE_NAME, 0, -1, e.getMessage());
        }
    }

    private void checkEntries(final Path dir, final SnapshotManifest manifest, final Findings findings) {
        final List<String> entries = new ArrayList<>(io.list(dir));
        if (!MachineFiles.of(manifest.layout()).isEmpty()) {
            entries.remove(MachineFiles.DIRECTORY);
            io.list(dir.resolve(MachineFiles.DIRECTORY)).forEach(entry -> entries.add(MachineFiles.relativePath(entry)));
        }
        entries.removeAll(Set.of(SnapshotManifest.FILE_NAME, SnapshotLayout.PART_NAME, ParityLayout.FILE_NAME));
        entries.removeAll(manifest.files().stream().map(SnapshotFile::name).collect(Collectors.toSet()));
        entries.forEach(entry -> findings.add(entry, 0, -1, "the manifest names no such file"));
    }

    private void checkBase(final Path dir, final SnapshotManifest manifest, final ChainElement element, final boolean mayBePart) {
        if (!manifest.isIncremental()) {
            return;
        }
        SnapshotCatalog catalog = catalogsByPath == null ? readCatalog(dir, true) : catalogsByPath.computeIfAbsent(dir, at -> readCatalog(at, true));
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

    /** Checks that every live page that the snapshot does not store itself is live in its base. */
    private void checkInherited(final Path dir, final SnapshotManifest base, final ChainElement element) {
        try (PageIndex index = PageIndex.load(io, dir.resolve(base.name()), base.layout(), new Findings(base.name()))) {
            if (index != null) {
                PageCheck.checkInherited(element, index);
            }
        } catch (final StorageException e) {
            // A damaged or just-deleted base does not count as damage to this snapshot.
            FileBytes.requireDamage(io, dir.resolve(base.name()), e);
        }
    }
}
