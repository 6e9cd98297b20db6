package io.cairn.snapshot;

import io.cairn.snapshot.SnapshotManifest.SnapshotBase;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;

/**
 * The published snapshots of a store and what follows from them: chains, what is kept, and up to where the log may be released. Pure.
 *
 * <p>Owner: the Snapshotter.
 */
final class SnapshotCatalog {
    /** Longer chains than this are not written and not followed. */
    static final int CHAIN_LENGTH_MAX = 1_000;
    private final TreeMap<String, Entry> entries = new TreeMap<>();
    /** Increments that are neither retained nor a fallback, as long as the snapshot exists into which they were merged. */
    private final Set<String> superseded = new HashSet<>();
    private String supersededBy;
    private long changes;

    /** Grows whenever a snapshot is added or removed. */
    long changes() {
        return changes;
    }

    void add(final SnapshotManifest manifest) {
        changes++;
        entries.put(manifest.name(), new Entry(manifest, ManifestText.checksum(manifest)));
    }

    void remove(final String name) {
        changes++;
        entries.remove(name);
        superseded.remove(name);
        if (name.equals(supersededBy)) {
            superseded.clear();
        }
    }

    /** Gives up the increments of a merged chain, so that its full snapshot becomes the fallback. The log must reach back to that one. */
    void supersede(final List<SnapshotManifest> chain, final SnapshotManifest merged) {
        changes++;
        superseded.clear();
        chain.stream().filter(SnapshotManifest::isIncremental).forEach(increment -> superseded.add(increment.name()));
        supersededBy = merged.name();
    }

    SnapshotManifest get(final String name) {
        final Entry entry = entries.get(name);
        return entry == null ? null : entry.manifest;
    }

    /** All of them, oldest first: names sort by index. */
    List<SnapshotManifest> all() {
        final List<SnapshotManifest> all = new ArrayList<>();
        for (final Entry entry : entries.values()) {
            all.add(entry.manifest);
        }
        return all;
    }

    /** The newest one, or null. */
    SnapshotManifest newest() {
        return entries.isEmpty() ? null : entries.lastEntry().getValue().manifest;
    }

    /** A snapshot and what it is built on, down to a full one; null if that is not there. */
    List<SnapshotManifest> chain(final SnapshotManifest top) {
        final List<SnapshotManifest> chain = new ArrayList<>();
        SnapshotManifest element = top;
        chain.add(element);
        while (element.isIncremental()) {
            element = base(element);
            if (element == null || chain.size() > CHAIN_LENGTH_MAX) {
                return null;
            }
            chain.add(element);
        }
        return chain;
    }

    /** The index of the newest snapshot that does not need the named one; 0 if there is none. */
    long newestIndexWithout(final String name) {
        long index = 0;
        for (final SnapshotManifest manifest : all()) {
            final List<SnapshotManifest> chain = chain(manifest);
            if (chain != null && chain.stream().noneMatch(element -> element.name().equals(name))) {
                index = Math.max(index, manifest.index());
            }
        }
        return index;
    }

    /** The full snapshot at the bottom of an intact chain. */
    SnapshotManifest bottom(final SnapshotManifest top) {
        final List<SnapshotManifest> chain = chain(top);
        return chain.get(chain.size() - 1);
    }

    /** The base that an increment names, or the newest merged snapshot that replaces it; null if there is neither. */
    SnapshotManifest base(final SnapshotManifest increment) {
        final SnapshotBase base = increment.base().orElseThrow();
        if (base.name().compareTo(increment.name()) >= 0) {
            return null;
        }
        // A merged snapshot sorts after the one it replaces.
        for (final Entry entry : entries.subMap(base.name(), true, increment.name(), false).descendingMap().values()) {
            final SnapshotManifest below = entry.manifest;
            final boolean isNamed = below.name().equals(base.name()) && entry.checksum == base.manifestChecksum();
            if ((isNamed || isReplacement(below, base)) && below.pages().epoch() == base.epoch() &&
                below.pages().pageSize() == increment.pages().pageSize()) {
                return below;
            }
        }
        return null;
    }

    private static boolean isReplacement(final SnapshotManifest merged, final SnapshotBase base) {
        final SnapshotBase replaced = merged.replaced();
        return replaced != null && replaced.name().equals(base.name()) && replaced.manifestChecksum() == base.manifestChecksum();
    }

    /** The newest snapshot that shares no file with the newest of all, or null: what a node falls back to whatever happens to the newest. */
    SnapshotManifest fallback() {
        final SnapshotManifest newest = newest();
        if (newest == null) {
            return null;
        }
        final List<SnapshotManifest> chain = chain(newest);
        for (final String name : entries.descendingKeySet()) {
            final SnapshotManifest candidate = entries.get(name).manifest;
            final List<SnapshotManifest> other = chain(candidate);
            if (chain != null && other != null && !superseded.contains(name) && areDisjoint(chain, other)) {
                return candidate;
            }
        }
        return null;
    }

    private static boolean areDisjoint(final List<SnapshotManifest> chain, final List<SnapshotManifest> other) {
        // Chains that share any element share all below it.
        if (chain.get(chain.size() - 1).name().equals(other.get(other.size() - 1).name())) {
            return false;
        }
        // Of a chain only the top's machine files are read.
        final Set<Long> linked = new HashSet<>();
        for (final SnapshotFile file : chain.get(0).files()) {
            if (file.linked()) {
                linked.add(identity(file));
            }
        }
        for (final SnapshotFile file : other.get(0).files()) {
            if (file.linked() && linked.contains(identity(file))) {
                return false;
            }
        }
        return true;
    }

    /** Two linked files of one length and checksum are taken for two names of one file. */
    private static long identity(final SnapshotFile file) {
        return file.lengthBytes() * 31 ^ (long)file.checksum() << 32;
    }

    /** Log entries below this may be released; 0 while there is nothing to fall back to. */
    long releasableIndex(final long trailingEntries) {
        final SnapshotManifest fallback = fallback();
        return fallback == null ? 0 : Math.max(0, fallback.index() - trailingEntries);
    }

    /** What may be deleted while {@code retain} indexes and what is leased are kept, dependants before what they are built on. */
    List<SnapshotManifest> expendable(final int retain, final Collection<String> leased) {
        return expendable(retain, true, leased);
    }

    /** The same, with or without the fallback. A second full snapshot of the newest index counts as one of those retained. */
    List<SnapshotManifest> expendable(final int retain, final boolean keepsFallback, final Collection<String> leased) {
        final Set<String> kept = new HashSet<>(leased);
        final SnapshotManifest fallback = keepsFallback ? fallback() : null;
        long lastIndex = -1;
        int count = fallback != null && !fallback.isIncremental() && fallback.index() == newest().index() ? 1 : 0;
        for (final String name : entries.descendingKeySet()) {
            final SnapshotManifest manifest = entries.get(name).manifest;
            if (count < retain && manifest.index() != lastIndex && !superseded.contains(name)) {
                lastIndex = manifest.index();
                count++;
                keep(manifest, kept);
            }
        }
        if (fallback != null) {
            keep(fallback, kept);
        }
        final List<SnapshotManifest> expendable = new ArrayList<>();
        for (final String name : entries.descendingKeySet()) {
            if (!kept.contains(name)) {
                expendable.add(entries.get(name).manifest);
            }
        }
        return expendable;
    }

    private void keep(final SnapshotManifest manifest, final Set<String> kept) {
        final List<SnapshotManifest> chain = chain(manifest);
        if (chain != null) {
            for (final SnapshotManifest element : chain) {
                kept.add(element.name());
            }
        }
    }

    /** Those whose chain is broken: their base is missing or is not the one they were built on. */
    List<SnapshotManifest> broken() {
        final List<SnapshotManifest> broken = new ArrayList<>();
        for (final Entry entry : entries.values()) {
            if (chain(entry.manifest) == null) {
                broken.add(entry.manifest);
            }
        }
        return broken;
    }

    private record Entry(SnapshotManifest manifest, int checksum) {
    }
}
