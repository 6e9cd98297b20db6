package io.cairn.fsm.command;

import io.cairn.fsm.Bytes;
import io.cairn.fsm.ChangeDetails;
import io.cairn.fsm.Limits;
import io.cairn.fsm.codec.BatchDecoder;
import io.cairn.fsm.codec.CompareAndSetDecoder;
import io.cairn.fsm.codec.CreateTableDecoder;
import io.cairn.fsm.codec.DeleteDecoder;
import io.cairn.fsm.codec.DeleteRangeDecoder;
import io.cairn.fsm.codec.DropTableDecoder;
import io.cairn.fsm.codec.IncrementDecoder;
import io.cairn.fsm.codec.OperationType;
import io.cairn.fsm.codec.PutDecoder;
import io.cairn.fsm.codec.PutIfAbsentDecoder;
import org.agrona.DirectBuffer;

import static java.nio.ByteOrder.LITTLE_ENDIAN;

/**
 * Iterates over the changes that a key-value command makes when it takes effect: {@code while (changes.next()) …}. A batch yields one change per
 * operation, and any other command yields one change. This is a flyweight over the command's bytes. Not thread-safe.
 */
public final class CommandChanges {
    /** The type of a change. */
    public enum Kind {
        /** The key was set to {@link #value()}. */
        PUT,
        /** The key was deleted. */
        DELETE,
        /**
         * The keys from {@link #key()} (inclusive) to {@link #value()} (exclusive) were deleted. An empty bound leaves that end of the range open.
         */
        DELETE_RANGE,
        /** {@link #number()} was added to the key's numeric value. */
        INCREMENT,
        /** The table named {@link #key()} was created. */
        CREATE_TABLE,
        /** The table named {@link #key()} was dropped, with all its keys. */
        DROP_TABLE,
        /** The key was removed because its time to live had elapsed. Reported only after {@link #wrap(Bytes, Bytes)}. */
        EXPIRE,
        /**
         * Like {@link #PUT}, but {@link #number()} is the log time at which the key expires. Occurs only in logged commands; a change stream of
         * effects reports a {@code PUT} instead.
         */
        PUT_UNTIL
    }

    /** A table id that means "unknown" in a change, and "all tables" in a filter. */
    public static final int NO_TABLE = -1;

    private final CommandReader reader = new CommandReader(Limits.KEY_BYTES_MAX);
    private final Bytes noBytes = new Bytes();
    private final Bytes details = new Bytes();
    private final Bytes expiredKey = new Bytes();
    private int nextExpired = -1;
    private int templateId;
    private int remainingCount;
    private Kind kind;
    private int tableId;
    private Bytes key = noBytes;
    private Bytes value = noBytes;
    private long number;

    /** Creates an iterator that has no changes until it wraps a command. */
    public CommandChanges() {
    }

    /** Positions this iterator before the first change of an encoded command. Bytes that are not a valid command yield no changes. */
    public CommandChanges wrap(final DirectBuffer buffer, final int offset, final int length) {
        details.clear();
        nextExpired = -1;
        templateId = reader.read(buffer, offset, length, Limits.VALUE_BYTES_CAP);
        remainingCount = templateId < 0 ? 0 : 1;
        if (templateId == BatchDecoder.TEMPLATE_ID) {
            remainingCount = reader.batch().operations();
            reader.batch().firstOperation();
        }
        return this;
    }

    /**
     * Positions this iterator before the first change of an applied entry. Expired keys are reported first, and a created or dropped table is
     * reported with its id.
     *
     * @param command the command that took effect, or empty if there was none.
     * @param entryDetails the entry's encoded {@link ChangeDetails}.
     */
    public CommandChanges wrap(final Bytes command, final Bytes entryDetails) {
        wrap(command.buffer(), command.offset(), command.length());
        details.wrap(entryDetails);
        nextExpired = ChangeDetails.find(details, details.offset(), ChangeDetails.EXPIRED);
        return this;
    }

    /** Returns true if the wrapped bytes are a valid message of the key-value machine. */
    public boolean isDecoded() {
        return templateId >= 0;
    }

    /** Advances to the next change. Returns false if there are no more changes. */
    public boolean next() {
        while (advance()) {
            // Skip a range that ends at or before its start: it deletes nothing, and a consumer's sorted map may throw on inverted bounds.
            if (kind != Kind.DELETE_RANGE || value.isEmpty() || key.compareTo(value) < 0) {
                return true;
            }
        }
        return false;
    }

    private boolean advance() {
        if (nextExpired >= 0) {
            onExpired();
            return true;
        }
        if (remainingCount == 0) {
            return false;
        }
        remainingCount--;
        tableId = reader.tableId();
        key = reader.key();
        value = noBytes;
        number = 0;
        switch (templateId) {
            case PutDecoder.TEMPLATE_ID, PutIfAbsentDecoder.TEMPLATE_ID, CompareAndSetDecoder.TEMPLATE_ID -> {
                kind = Kind.PUT;
                value = reader.value();
                number = reader.number();
            }
            case DeleteDecoder.TEMPLATE_ID -> kind = Kind.DELETE;
            case DeleteRangeDecoder.TEMPLATE_ID -> {
                kind = Kind.DELETE_RANGE;
                value = reader.second();
                number = reader.number();
            }
            case IncrementDecoder.TEMPLATE_ID -> {
                kind = Kind.INCREMENT;
                number = reader.number();
            }
            case CreateTableDecoder.TEMPLATE_ID -> onTable(Kind.CREATE_TABLE);
            case DropTableDecoder.TEMPLATE_ID -> onTable(Kind.DROP_TABLE);
            case BatchDecoder.TEMPLATE_ID -> nextOperation();
            default -> {
                // The message is a query. Queries are never logged and change nothing.
                return false;
            }
        }
        return true;
    }

    private void onExpired() {
        final DirectBuffer items = details.buffer();
        kind = Kind.EXPIRE;
        tableId = items.getInt(nextExpired + ChangeDetails.TABLE_OFFSET, LITTLE_ENDIAN);
        key = expiredKey.wrap(items, nextExpired + ChangeDetails.KEY_OFFSET, ChangeDetails.keyLength(items, nextExpired));
        value = noBytes;
        number = 0;
        nextExpired = ChangeDetails.find(details, ChangeDetails.next(items, nextExpired), ChangeDetails.EXPIRED);
    }

    private void onTable(final Kind what) {
        final int item = ChangeDetails.find(details, details.offset(), ChangeDetails.TABLE);
        kind = what;
        tableId = item < 0 ? NO_TABLE : details.buffer().getInt(item + ChangeDetails.TABLE_OFFSET, LITTLE_ENDIAN);
    }

    private void nextOperation() {
        final BatchReader batch = reader.batch();
        batch.nextOperation();
        kind = switch (OperationType.get((short)batch.kind())) {
            case PUT -> batch.isPutUntil() && batch.number() != 0 ? Kind.PUT_UNTIL : Kind.PUT;
            case INCREMENT -> Kind.INCREMENT;
            case DELETE_RANGE -> Kind.DELETE_RANGE;
            default -> Kind.DELETE;
        };
        tableId = batch.tableId();
        key = batch.key();
        value = kind == Kind.DELETE || kind == Kind.INCREMENT ? noBytes : batch.value();
        number = kind == Kind.DELETE || kind == Kind.DELETE_RANGE ? 0 : batch.number();
    }

    /**
     * Returns true if the current change passes a table and prefix filter. Creating or dropping a table passes every filter, and a range delete
     * passes every prefix.
     *
     * @param wantedTable the table id to match, or {@link #NO_TABLE} for all tables.
     * @param wantedPrefix the key prefix to match, or empty for all keys.
     */
    public boolean concerns(final int wantedTable, final Bytes wantedPrefix) {
        if (kind == Kind.CREATE_TABLE || kind == Kind.DROP_TABLE) {
            return true;
        }
        final boolean isWantedTable = wantedTable == NO_TABLE || wantedTable == tableId;
        return isWantedTable && (kind == Kind.DELETE_RANGE || key.startsWith(wantedPrefix));
    }

    /** Returns the type of the current change. */
    public Kind kind() {
        return kind;
    }

    /**
     * Returns the id of the affected table. For a created or dropped table, returns {@link #NO_TABLE} unless the entry's details were wrapped too.
     */
    public int tableId() {
        return tableId;
    }

    /** Returns the key of the current change, which is valid until the next call to {@link #next()}. */
    public Bytes key() {
        return key;
    }

    /** Returns the value of a put or the upper bound of a range delete, and is otherwise empty. Valid until the next call to {@link #next()}. */
    public Bytes value() {
        return value;
    }

    /** Returns a put's time to live in milliseconds (0 for none), an increment's delta, or a range delete's key limit (0 for none). */
    public long number() {
        return number;
    }
}
