package io.cairn.snapshot;

import java.util.stream.Stream;

/**
 * Keeps the fallback that an older release or another profile has left, until the newest chain is verified and has parity. On a volume that is
 * short of space, the chain is verified at once, and that is enough if its parity does not fit. Runs on the store's thread.
 *
 * <p>Crash safety: nothing is stored but the parity itself, which is published only after its snapshot was verified. Nothing is deleted before
 * the whole chain has it, and a start that still finds the fallback verifies the chain again.
 */
final class InheritedFallback {
    private final SnapshotContext context;
    private final SnapshotInventory inventory;
    private final SnapshotScrub scrub;
    private boolean isKept;

    InheritedFallback(final SnapshotContext context, final SnapshotInventory inventory, final SnapshotScrub scrub) {
        this.context = context;
        this.inventory = inventory;
        this.scrub = scrub;
    }

    void onOpened() {
        if (!context.fallbackUntilProtected() || context.fallback()) {
            return;
        }
        final boolean wouldDeleteFallback = inventory.catalog.fallback() != null && context.retain() <= 2;
        isKept = wouldDeleteFallback || !newestChain().allMatch(scrub::isProtected);
        if (isKept) {
            newestChain().forEach(scrub::requireCheck);
            context.fallback(true);
        }
    }

    /** Returns true if the fallback is given up now. Must not be called while a snapshot is being written. */
    boolean tryGiveUp(final boolean isShortOfSpace) {
        if (!isKept) {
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
        isKept = false;
        scrub.onNotice.accept("gave up the fallback snapshot, because the newest is verified and " +
            (isProtected ? "has parity" : "the volume is short of space") + "; set snapshot.fallback=auto to keep one");
        context.fallback(false);
        inventory.refresh();
        return true;
    }

    private Stream<SnapshotManifest> newestChain() {
        return Stream.ofNullable(inventory.catalog.newest()).flatMap(newest -> inventory.catalog.chain(newest).stream());
    }
}
