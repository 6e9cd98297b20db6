package io.cairn.fsm.census;

import org.agrona.DirectBuffer;

/** Finds the pages that a series of writes would reach, without changing any. Used once, on the writer's thread and between changes. */
public interface PageLocator {
    void put(int treeId, DirectBuffer buffer, int keyOffset, int keyLength);

    void remove(int treeId, DirectBuffer buffer, int keyOffset, int keyLength);

    /** An empty end is open. */
    void removeRange(int treeId, DirectBuffer buffer, int fromOffset, int fromLength, int toOffset, int toLength);

    BatchFootprint footprint(long expiryRuns);
}
