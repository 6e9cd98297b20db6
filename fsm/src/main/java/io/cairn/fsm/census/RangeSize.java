package io.cairn.fsm.census;

/**
 * An estimate for a range of one tree.
 *
 * @param bytes the total length of the keys and values.
 * @param pagesRead the number of branches and leaves that the estimate read.
 */
public record RangeSize(long rows, long bytes, int pagesRead) {
}
