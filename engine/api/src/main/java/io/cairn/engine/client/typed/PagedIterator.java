package io.cairn.engine.client.typed;

import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueTable.Page;
import io.cairn.engine.client.KeyValueTable.Row;

import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Spliterator;
import java.util.Spliterators;
import java.util.function.Function;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;

/**
 * Reads a range on demand, one page at a time. The function that reads the pages decides whether they are of one state. The first page is small,
 * because many callers stop early. Not thread-safe.
 */
public final class PagedIterator<T> implements Iterator<T> {
    private static final int FIRST_ROWS = 16;
    private static final int GROWTH = 4;
    private static final int ROWS_MAX = 1_024;

    private final Function<KeyRange, Part<T>> pages;
    private Iterator<T> page = Collections.emptyIterator();
    /** The part of the range after the current page; null on the last page. */
    private KeyRange rest;
    /** How many more elements the range's limit allows after the current page. */
    private long allowed;
    private int pageRows = FIRST_ROWS;

    /**
     * The elements of one page, which may be fewer than its rows.
     *
     * @param lastKey the key after which the next page starts; null if this is the last.
     */
    public record Part<T>(List<T> elements, byte[] lastKey) {
    }

    public PagedIterator(final KeyRange range, final Function<KeyRange, Part<T>> pages) {
        this.pages = pages;
        rest = range;
        allowed = range.limit() == KeyRange.UNLIMITED ? Long.MAX_VALUE : range.limit();
    }

    public static PagedIterator<Row> ofRows(final KeyRange range, final Function<KeyRange, Page> pages) {
        return new PagedIterator<>(range, pages.andThen(
            page -> new Part<>(page.rows(), page.hasMore() ? page.rows().get(page.rows().size() - 1).key() : null)));
    }

    public Stream<T> stream() {
        return StreamSupport.stream(Spliterators.spliteratorUnknownSize(this, Spliterator.ORDERED | Spliterator.NONNULL), false);
    }

    @Override
    public boolean hasNext() {
        while (!page.hasNext() && rest != null) {
            final Part<T> part = pages.apply(rest.atMost((int)Math.min(allowed, pageRows)));
            page = part.elements().iterator();
            allowed -= part.elements().size();
            pageRows = Math.min(GROWTH * pageRows, ROWS_MAX);
            rest = part.lastKey() == null || allowed == 0 ? null : rest.after(part.lastKey());
        }
        return page.hasNext();
    }

    @Override
    public T next() {
        if (!hasNext()) {
            throw new NoSuchElementException("there are no more rows");
        }
        return page.next();
    }
}
