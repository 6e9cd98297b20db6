package io.cairn.wal;

/** Does the work of the {@link SegmentAllocator} within the log's own calls, if nobody else runs it. Thread-safe. */
final class InlinePreparation {
    private final SegmentAllocator allocator;
    private final boolean isRequested;
    private final boolean isDefault;
    /** True once a caller has asked for the allocator, in order to run it. */
    private volatile boolean isAllocatorTaken;

    InlinePreparation(final WalContext context, final SegmentAllocator allocator) {
        this.allocator = allocator;
        isRequested = context.prepareInline();
        isDefault = context.preparesInlineByDefault();
    }

    boolean isOn() {
        return isRequested || isDefault && !isAllocatorTaken;
    }

    void onAllocatorTaken() {
        if (!isAllocatorTaken) {
            isAllocatorTaken = true;
        }
    }

    void prepareForRoll() {
        if (isOn()) {
            allocator.prepareForRoll();
        }
    }

    void freeRetired() {
        if (isOn() && !isAllocatorTaken) {
            allocator.freeRetired();
        }
    }
}
