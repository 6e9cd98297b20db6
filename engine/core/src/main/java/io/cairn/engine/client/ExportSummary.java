package io.cairn.engine.client;

/**
 * What an export or import has copied.
 *
 * @param index for an export, the last log entry that it includes; for an import, the entry up to which its rows are durable.
 */
public record ExportSummary(int tables, long rows, long index) {
}
