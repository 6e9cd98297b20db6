package io.cairn.snapshot;

import io.cairn.snapshot.SnapshotManifest.SnapshotBase;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * The published snapshots of a store and what follows from them: chains, what is kept, and up to where the log may be released. Pure.
 *
 * <p>A snapshot is <i>restorable</i> if its whole chain is there. From format 3 on, an old one loses the end of its chain while newer ones still
 * need its pages. It is then only a <i>part</i> of those, which is no damage.
 *
 * <p>Owner: the Snapshotter.
 */
final class SnapshotCatalog {
    /** Longer chains than this are not written and not followed. */
    static final int CHAIN_LENGTH_MAX = 1_000;

    private final TreeMap<String, Entry> entries = new TreeMap<>();
    /** Parts that were received before the snapshot that needs them. */
    private final Set<String> receivedParts = new HashSet<>();
    /** By name, null for a broken one; emptied by every change. */
    private final Map<String, List<SnapshotManifest>> chains = new HashMap<>();
    private long changes;
    private long resolvedAt = -1;
    private SnapshotManifest newest;
    private SnapshotManifest fallback;

    /** Grows whenever a snapshot is added or removed. */
    long changes() {
        return changes;
    }

    void add(final SnapshotManifest manifest) {
        changes++;
        chains.clear();
        entries.put(manifest.name(), new Entry(manifest, ManifestText.checksum(manifest)));
    }

    void markReceivedPart(final String name) {
        receivedParts.add(name);
    }

    void remove(final String name) {
        changes++;
        chains.clear();
        entries.remove(name);
        receivedParts.remove(name);
    }

    SnapshotManifest get(final String name) {
        final Entry entry = entries.get(name);
        return entry == null ? null : entry.manifest;
    }

    /** The restorable ones, oldest first: names sort by index. */
    List<SnapshotManifest> all() {
        return new ArrayList<>(withParts().stream().filter(manifest -> chain(manifest) != null).toList());
    }

    /** Every directory, oldest first. */
    List<SnapshotManifest> withParts() {
        return entries.values().stream().map(Entry::manifest).toList();
    }

    /** The newest restorable one, or null. */
    SnapshotManifest newest() {
        resolve();
        return newest;
    }

    /** The newest snapshot that shares no file with the newest of all, or null: what a node falls back to whatever happens to the newest. */
    SnapshotManifest fallback() {
        resolve();
        return fallback;
    }

    private void resolve() {
        if (resolvedAt == changes) {
            return;
        }
        resolvedAt = changes;
        newest = null;
        fallback = null;
        for (final Entry entry : entries.descendingMap().values()) {
            final List<SnapshotManifest> chain = chain(entry.manifest);
            if (chain != null && newest == null) {
                newest = entry.manifest;
            } else if (chain != null && areDisjoint(chain(newest), chain)) {
                fallback = entry.manifest;
                return;
            }
        }
    }

    /** A snapshot and the older ones that it needs, the newest first; null if one of them is not there. Unmodifiable. */
    List<SnapshotManifest> chain(final SnapshotManifest top) {
        if (get(top.name()) != top) {
            return follow(top);
        }
        if (!chains.containsKey(top.name())) {
            chains.put(top.name(), follow(top));
        }
        return chains.get(top.name());
    }

    private List<SnapshotManifest> follow(final SnapshotManifest top) {
        final List<SnapshotManifest> chain = new ArrayList<>();
        SnapshotManifest element = top;
        chain.add(element);
        while (element.isIncremental() && !element.name().equals(top.oldest())) {
            element = base(element);
            if (element == null || chain.size() > CHAIN_LENGTH_MAX) {
                return null;
            }
            chain.add(element);
        }
        return Collections.unmodifiableList(chain);
    }

    /** The name at which the chain of a snapshot that cannot be restored breaks off. */
    String missingBase(final SnapshotManifest top) {
        SnapshotManifest element = top;
        for (SnapshotManifest below = base(top); below != null && below.isIncremental(); below = base(below)) {
            element = below;
        }
        return element.base().orElseThrow().name();
    }

    /** Whether a snapshot that cannot be restored is expected to be so. */
    boolean isPart(final SnapshotManifest manifest) {
        final SnapshotManifest top = newest();
        return receivedParts.contains(manifest.name()) ||
            top != null && top.layout().header().hasRecords() && manifest.name().compareTo(top.name()) < 0;
    }

    /** The index of the newest snapshot that does not need the named one; 0 if there is none. */
    long newestIndexWithout(final String name) {
        return all().stream().filter(manifest -> chain(manifest).stream().noneMatch(element -> element.name().equals(name)))
            .mapToLong(SnapshotManifest::index).max().orElse(0);
    }

    /** The base that an increment names, or the newest merged snapshot of format 2 that replaces it; null if there is neither. */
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

    private static boolean areDisjoint(final List<SnapshotManifest> chain, final List<SnapshotManifest> other) {
        if (!Collections.disjoint(chain, other)) {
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
        return fallback() == null ? 0 : Math.max(0, fallback().index() - trailingEntries);
    }

    /** What may be deleted while {@code retain} indexes and what is leased are kept, dependants before what they are built on. */
    List<SnapshotManifest> expendable(final int retain, final Collection<String> leased) {
        return expendable(retain, true, leased);
    }

    /** The same, with or without the fallback. A fallback of the newest index counts as one of those retained. */
    List<SnapshotManifest> expendable(final int retain, final boolean keepsFallback, final Collection<String> leased) {
        final Set<String> kept = new HashSet<>(leased);
        final SnapshotManifest top = newest();
        final List<SnapshotManifest> restorable = all();
        long lastIndex = -1;
        int count = keepsFallback && fallback != null && fallback.index() == top.index() ? 1 : 0;
        for (int i = restorable.size() - 1; i >= 0 && count < retain; i--) {
            if (restorable.get(i).index() != lastIndex) {
                lastIndex = restorable.get(i).index();
                count++;
                keep(restorable.get(i), kept);
            }
        }
        if (keepsFallback && top != null) {
            // Each element of the newest chain is a future fallback, and must stay restorable until then.
            chain(top).forEach(element -> keep(element, kept));
            keep(fallback == null ? top : fallback, kept);
        }
        earlyParts().forEach(part -> kept.add(part.name()));
        return entries.descendingMap().values().stream().map(Entry::manifest).filter(manifest -> !kept.contains(manifest.name())).toList();
    }

    private void keep(final SnapshotManifest manifest, final Set<String> kept) {
        final List<SnapshotManifest> chain = chain(manifest);
        if (chain != null) {
            chain.forEach(element -> kept.add(element.name()));
        }
    }

    /** Received parts whose snapshot has not arrived, the oldest first. They are kept so that an interrupted transfer can go on. */
    List<SnapshotManifest> earlyParts() {
        final Map<String, Entry> newer = newest() == null ? entries : entries.tailMap(newest().name(), false);
        return newer.values().stream().map(Entry::manifest).filter(manifest -> receivedParts.contains(manifest.name())).toList();
    }

    /** Those that should be restorable and are not: a base is missing, or is not the one they were built on. */
    List<SnapshotManifest> broken() {
        return withParts().stream().filter(manifest -> chain(manifest) == null && !isPart(manifest)).toList();
    }

    private record Entry(SnapshotManifest manifest, int checksum) {
    }
}
