package io.cairn.fsm.page;

/**
 * Receives the pages that a traversal of a frozen root visits (see {@link PageWalker}).
 *
 * @hidden
 */
@FunctionalInterface
public interface PageConsumer {
    /**
     * Receives one page, whose content does not change while its root is pinned.
     *
     * @param address the page's memory address; its length is the arena's page size.
     * @param epoch the epoch in which the page was last modified.
     * @param type {@link PageDescriptor#TYPE_LEAF}, {@link PageDescriptor#TYPE_BRANCH} or {@link PageDescriptor#TYPE_OVERFLOW}.
     */
    void onPage(int pageId, long address, long epoch, int type);
}
