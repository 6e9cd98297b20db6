package io.cairn.snapshot.store;

import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.catalog.SnapshotContext;

import java.util.stream.Stream;

/**
 * Decides whether an open store keeps a fallback: {@code (configured and not dropped) or inherited}. It alone changes
 * {@link SnapshotContext#fallback()}, from which the rest of the store reads the answer. Runs on the store's thread.
 *
 * <p>A fallback that an older release or another profile has left is inherited, until the newest chain is verified and has parity. On a volume that
 * is short of space, the chain is verified at once, and that is enough if its parity does not fit.
 *
 * <p>Crash safety: nothing is stored but the parity itself, which is published only after its snapshot was verified. Nothing is deleted before
 * the whole chain has it, and a start that still finds the fallback verifies the chain again.
 */
final class FallbackRetention {
    private final SnapshotContext context;
    private final SnapshotInventory inventory;
    private final SnapshotScrub scrub;
    private final boolean isConfigured;
    private boolean isDropped;
    private boolean isInherited;

    FallbackRetention(final SnapshotContext context, final SnapshotInventory inventory, final SnapshotScrub scrub) {
        this.context = context;
        this.inventory = inventory;
        this.scrub = scrub;
        isConfigured = context.fallback();
    }

    void onOpened() {
        if (!context.fallbackUntilProtected() || isConfigured) {
            return;
        }
        final boolean wouldDeleteFallback = inventory.catalog.fallback() != null && context.retain() <= 2;
        isInherited = wouldDeleteFallback || !newestChain().allMatch(scrub::isProtected);
        if (isInherited) {
            newestChain().forEach(scrub::requireCheck);
            publish();
        }
    }

    /** Returns true if an inherited fallback is given up now. Must not be called while a snapshot is being written. */
    boolean tryGiveUpInherited(final boolean isShortOfSpace) {
        if (!isInherited) {
            return false;
        }
        if (isShortOfSpace) {
            newestChain().filter(manifest -> !scrub.isVerified(manifest)).forEach(manifest -> scrub.repairNow(manifest.name(), Long.MAX_VALUE));
        }
        final boolean isProtected = newestChain().allMatch(scrub::isProtected);
        final boolean needsSpace = isShortOfSpace && newestChain().allMatch(scrub::isVerified);
        if (!isProtected && !needsSpace) {
            return false;
        }
        isInherited = false;
        scrub.onNotice.accept("gave up the fallback snapshot, because the newest is verified and " +
            (isProtected ? "has parity" : "the volume is short of space") + "; set snapshot.fallback=auto to keep one");
        publish();
        inventory.refresh();
        return true;
    }

    /** Drops a configured fallback for lack of space, or keeps one again. Returns true if that is a change. */
    boolean setDropped(final boolean value) {
        if (value == isDropped) {
            return false;
        }
        isDropped = value;
        publish();
        inventory.refresh();
        return true;
    }

    /** Returns how many of the newest snapshots are retained. */
    int retainedCount(final boolean isShortOfSpace) {
        final int least = context.fallback() ? 2 : 1;
        return isDropped || isShortOfSpace || context.retain() <= 2 ? least : context.retain();
    }

    private void publish() {
        final boolean isRenewed = isConfigured && !isDropped;
        context.fallback(isRenewed || isInherited);
    }

    private Stream<SnapshotManifest> newestChain() {
        return Stream.ofNullable(inventory.catalog.newest()).flatMap(newest -> inventory.catalog.chain(newest).stream());
    }
}
