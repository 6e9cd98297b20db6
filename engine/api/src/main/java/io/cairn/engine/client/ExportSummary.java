package io.cairn.engine.client;

/**
 * What an export or import has copied. The counts include Cairn's own tables, such as that of the codecs.
 *
 * @param index for an export, the last log entry that it includes; for an import, the entry up to which its rows are durable.
 * @param position that of the exported state, from which a change stream of its store delivers exactly the later changes. Null for an import, and
 *     for a store that was opened read-only.
 */
public record ExportSummary(int tables, long rows, long index, StreamPosition position) {
    /** Creates a summary without a position. */
    public ExportSummary(final int tables, final long rows, final long index) {
        this(tables, rows, index, null);
    }
}
