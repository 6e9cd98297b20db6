package io.cairn.engine.cluster.transfer;

/**
 * The record format of an incremental snapshot. A range record identifies a key range of one table, and is followed by the rows that replace that
 * range. Ranges and rows are in key order. The layout is little-endian:
 *
 * <pre>
 *  range:  table id i32 | entries i32 | low key length u16 | high key length u16 (65,535: to the end of the table) | low key | high key
 *  entry:  key length u16 | value length i32 (-1: keep the existing value) | key | value
 * </pre>
 */
final class IncrementalRecord {
    static final int RANGE_LENGTH = 12;
    static final int ENTRY_LENGTH = 6;
    static final int NO_UPPER_BOUND = 0xFFFF;
    static final int OLD_VALUE = -1;

    private IncrementalRecord() {
    }
}
