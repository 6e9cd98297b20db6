package io.cairn.engine.table;

import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.typed.IndexDefinition;
import io.cairn.engine.client.typed.KeyParts;
import io.cairn.fsm.key.IndexKeys;
import io.cairn.fsm.key.RangeBounds;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import static java.nio.charset.StandardCharsets.US_ASCII;

/**
 * The recorded indexes of one table, and the layout of their entries (docs/formats/indexes.md).
 *
 * @param nextNumber the number of the next index to add. No number is used twice, so that no build can be taken for a later one.
 * @param suspended the numbers of the indexes that have been complete, and now await a build. One that is still complete has had an import, and only
 *     programs that read no notes need that build. The others were emptied.
 */
record IndexRecord(int tableId, String tableName, int nextNumber, List<Recorded> indexes, Set<Integer> suspended) {
    /** The lists of notes of indexes that are not unique start here. */
    static final int FIRST_PLAIN_LIST = Integer.MIN_VALUE;

    private static final String VERSION = "1";

    IndexRecord(final int tableId, final String tableName, final int nextNumber) {
        this(tableId, tableName, nextNumber, List.of(), Set.of());
    }

    /**
     * One index, whose entries have keys that start with the table's id and the index's number.
     *
     * @param isChecking true for a unique index in the last step of its first build, during which it already refuses writes that bypass it.
     */
    record Recorded(int tableId, int number, String name, boolean isUnique, String codecName, boolean isComplete, boolean isChecking) {
        static final int PREFIX_BYTES = 2 * Integer.BYTES;

        /** Returns the key that holds the progress of the build. It is the prefix of all entries, and sorts before them. */
        byte[] progressKey() {
            return ByteBuffer.allocate(PREFIX_BYTES).putInt(tableId).putInt(number).array();
        }

        /** Returns the header of this index's notes. Those of unique indexes come first, so that a writer sees them all with one read. */
        byte[] notesHeader() {
            return IndexKeys.header(tableId, isUnique ? number : FIRST_PLAIN_LIST + number);
        }

        /** Returns the key of a row's entry. The row's key is ignored if the index is unique. */
        byte[] entryKey(final byte[] indexKey, final byte[] rowKey) {
            final ByteBuffer entry = ByteBuffer.allocate(PREFIX_BYTES + KeyParts.lengthOfBytes(indexKey) + (isUnique ? 0 : rowKey.length));
            KeyParts.writeBytes(indexKey, entry.putInt(tableId).putInt(number));
            return (isUnique ? entry : entry.put(rowKey)).array();
        }

        /** Converts a range of index keys to the range of their entries, with the same direction and limit. */
        KeyRange entries(final KeyRange range) {
            final byte[] from = range.lowerBound();
            final byte[] to = range.end();
            if (to.length > 0 && Arrays.compareUnsigned(from, to) >= 0) {
                return KeyRange.all().atMost(0);
            }
            // Escaping keeps the order, and no entry of a key sorts before the key with an empty row key.
            final KeyRange entries = KeyRange.all().above(entryKey(from, new byte[0]), true)
                .below(to.length == 0 ? RangeBounds.prefixEnd(progressKey()) : entryKey(to, new byte[0]), false).withLimit(range.limit());
            return range.isReversed() ? entries.reversed() : entries;
        }

        boolean isDefinedAs(final IndexDefinition<?, ?> index) {
            return isUnique == index.isUnique() && codecName.equals(index.keys().name());
        }

        private String line(final boolean isSuspended) {
            final String ifComplete = isSuspended ? "imported" : "complete";
            final String ifNeverComplete = isChecking ? "checking" : "building";
            final String ifIncomplete = isSuspended ? "emptied" : ifNeverComplete;
            return String.join(" ", Integer.toString(number), name, isUnique ? "unique" : "plain", codecName, isComplete ? ifComplete : ifIncomplete);
        }
    }

    /** Returns the key of a table's record, which is the prefix of all its other keys. */
    static byte[] key(final int tableId) {
        return IndexKeys.record(tableId);
    }

    /** @param stored null if the table has no record. */
    static IndexRecord parse(final int tableId, final String tableName, final byte[] stored) {
        if (stored == null) {
            return new IndexRecord(tableId, tableName, 1);
        }
        final List<String[]> lines = Stream.of(new String(stored, US_ASCII).split("\n")).map(line -> line.split(" ")).toList();
        if (!isKnownFormat(lines)) {
            throw new IllegalStateException("table '" + tableName + "': its indexes are recorded in an unknown format; use a newer program");
        }
        final List<Recorded> indexes = new ArrayList<>();
        final Set<Integer> suspended = new HashSet<>();
        for (final String[] field : lines.subList(1, lines.size())) {
            final int number = Integer.parseInt(field[0]);
            final boolean isImported = "imported".equals(field[4]);
            indexes.add(new Recorded(tableId, number, field[1], "unique".equals(field[2]), field[3], isImported || "complete".equals(field[4]),
                "checking".equals(field[4])));
            if (isImported || "emptied".equals(field[4])) {
                suspended.add(number);
            }
        }
        return new IndexRecord(tableId, lines.get(0)[1], Integer.parseInt(lines.get(0)[2]), List.copyOf(indexes), Set.copyOf(suspended));
    }

    private static boolean isKnownFormat(final List<String[]> lines) {
        return !lines.isEmpty() && lines.get(0).length == 3 && VERSION.equals(lines.get(0)[0]) &&
            lines.stream().skip(1).allMatch(fields -> fields.length == 5);
    }

    byte[] encode() {
        return Stream.concat(Stream.of(VERSION + " " + tableName + " " + nextNumber), indexes.stream().map(index -> index.line(isSuspended(index))))
            .collect(Collectors.joining("\n")).getBytes(US_ASCII);
    }

    /** Returns null if no index has that name. */
    Recorded find(final String name) {
        return indexes.stream().filter(index -> index.name().equals(name)).findFirst().orElse(null);
    }

    /** Returns a copy with an empty, incomplete index. */
    IndexRecord with(final IndexDefinition<?, ?> index) {
        return with(index.name(), index.isUnique(), index.keys().name());
    }

    private IndexRecord with(final String name, final boolean isUnique, final String codecName) {
        final Recorded added = new Recorded(tableId, nextNumber, name, isUnique, codecName, false, false);
        return new IndexRecord(tableId, tableName, nextNumber + 1, Stream.concat(indexes.stream(), Stream.of(added)).toList(), suspended);
    }

    boolean isSuspended(final Recorded index) {
        return suspended.contains(index.number());
    }

    /** Returns true if an index takes only writes that were checked against it. */
    boolean isEnforced(final Recorded index) {
        return index.isUnique() && (index.isComplete() || index.isChecking() || isSuspended(index));
    }

    /** Returns a copy in which every index awaits a build. Those that do not keep their entries are replaced by empty, incomplete ones. */
    IndexRecord suspending(final Predicate<Recorded> keepsEntries) {
        IndexRecord after = this;
        final Set<Integer> numbers = new HashSet<>();
        for (final Recorded index : indexes) {
            after = keepsEntries.test(index) ? after.touched() : after.without(index.name()).with(index.name(), index.isUnique(), index.codecName());
            if (index.isComplete() || isSuspended(index)) {
                numbers.add(after.find(index.name()).number());
            }
        }
        return new IndexRecord(tableId, tableName, after.nextNumber, after.indexes, Set.copyOf(numbers));
    }

    /** Returns a copy that skips a number. Storing it makes every program test its functions again. */
    IndexRecord touched() {
        return new IndexRecord(tableId, tableName, nextNumber + 1, indexes, suspended);
    }

    IndexRecord without(final String name) {
        return new IndexRecord(tableId, tableName, nextNumber, indexes.stream().filter(index -> !index.name().equals(name)).toList(), suspended);
    }

    /** Returns a copy in which an index is complete, if it is still there. */
    IndexRecord completing(final Recorded built) {
        return new IndexRecord(tableId, tableName, nextNumber, advancing(built, true),
            suspended.stream().filter(number -> number != built.number() || !indexes.contains(built)).collect(Collectors.toUnmodifiableSet()));
    }

    /** Returns a copy in which an index is in the last step of its build, if it is still there. */
    IndexRecord checking(final Recorded built) {
        return new IndexRecord(tableId, tableName, nextNumber, advancing(built, false), suspended);
    }

    private List<Recorded> advancing(final Recorded built, final boolean isComplete) {
        final Recorded next = new Recorded(tableId, built.number(), built.name(), built.isUnique(), built.codecName(), isComplete, !isComplete);
        return indexes.stream().map(index -> index.equals(built) ? next : index).toList();
    }
}
