package io.cairn.fsm.salvage;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * What a salvaged state lacks. Outside these ranges it has exactly the rows that an intact store would have.
 *
 * @param keys the unknown ranges by table name, in order.
 * @param entries the runs of log entries that were not applied, in order.
 */
public record Losses(Map<String, List<KeySpan>> keys, List<Entries> entries) {
    public static final Losses NONE = new Losses(Map.of(), List.of());

    /** The entries from {@code first} to {@code last}, both included. */
    public record Entries(long first, long last) {
    }

    /** Returns the ranges of a table that are known, in order. */
    public List<KeySpan> intactRanges(final String table) {
        final Coverage coverage = new Coverage();
        keys.getOrDefault(table, List.of()).forEach(lost -> coverage.set(lost, Coverage.Kind.LOST));
        return coverage.ranges(Coverage.Kind.STORED);
    }

    /** Returns one line for each range and each run of entries. */
    public List<String> describe() {
        final List<String> lines = new ArrayList<>();
        keys.forEach((table, ranges) -> ranges.forEach(range -> lines.add("lost in table '" + table + "': " + range)));
        entries.forEach(run -> lines.add("not applied: " + (run.first == run.last ? "entry " : "entries " + run.first + " to ") + run.last));
        return lines;
    }
}
