package io.cairn.fsm.salvage;

import io.cairn.fsm.page.FrozenRoot;

import java.util.BitSet;

/** The pages of one frozen state, some of which may be lost. Not thread-safe. */
public interface PageSource extends AutoCloseable {
    /** Returns the verified content of a page, or null if it is lost. */
    byte[] read(int pageId);

    /** Returns the pages that are known to be reachable from the root, lost or not. */
    BitSet live();

    /** Returns the root, whose count of live pages exceeds that of {@link #live} if the list is damaged too. */
    FrozenRoot root();

    @Override
    void close();
}
