package io.cairn.engine.client;

import io.cairn.engine.client.KeyValueTable.Page;
import io.cairn.engine.client.KeyValueTable.Row;

import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Collects the pages of a scan until the range is exhausted or the row limit is reached. */
final class ScanPages {
    private ScanPages() {
    }

    static void fetchRemaining(final KeyValueTable table, final KeyRange rest, final List<Row> rows, final CompletableFuture<List<Row>> result) {
        // Loop over pages that are already complete, because callbacks would recurse and could overflow the stack.
        KeyRange next = rest;
        while (next != null) {
            final KeyRange asked = next;
            final CompletableFuture<Page> future = table.pageAsync(asked);
            if (!future.isDone() || future.isCompletedExceptionally()) {
                future.whenComplete((page, failure) -> {
                    if (failure == null) {
                        try {
                            fetchRemaining(table, collect(page, asked, rows), rows, result);
                        } catch (final RuntimeException | Error ex) {
                            result.completeExceptionally(ex);
                        }
                    } else {
                        result.completeExceptionally(failure);
                    }
                });
                return;
            }
            next = collect(future.join(), asked, rows);
        }
        result.complete(rows);
    }

    /** Adds the page's rows to the list, and returns the range that remains to be read; null if the scan is complete. */
    private static KeyRange collect(final Page page, final KeyRange asked, final List<Row> rows) {
        rows.addAll(page.rows());
        final int left = asked.limit() == KeyRange.UNLIMITED ? KeyRange.UNLIMITED : asked.limit() - page.rows().size();
        if (isLast(page) || asked.limit() != KeyRange.UNLIMITED && left <= 0) {
            return null;
        }
        return asked.after(page.rows().get(page.rows().size() - 1).key()).withLimit(left);
    }

    private static boolean isLast(final Page page) {
        return !page.hasMore() || page.rows().isEmpty();
    }
}
