package io.cairn.fsm;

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
 * What a command of the key-value machine changes when it takes effect, one change at a time: {@code while (changes.next()) …}. A batch has one for
 * each operation, every other command one. A flyweight of one thread over the command's own bytes.
 */
public final class CommandChanges {
    /** What happened. */
    public enum Kind {
        /** The key has the value now. */
        PUT,
        /** The key is gone. */
        DELETE,
        /** The keys from {@link #key()} on and before {@link #value()} are gone; an empty bound is open. */
        DELETE_RANGE,
        /** {@link #number()} was added to the number under the key. */
        INCREMENT,
        /** A table came into being; {@link #key()} is its name. */
        CREATE_TABLE,
        /** A table is gone with all that was in it; {@link #key()} is its name. */
        DROP_TABLE,
        /** The key was removed because its time to live had passed. Only from {@link #wrap(Bytes, Bytes)}. */
        EXPIRE,
        /** As {@link #PUT}, but {@link #number()} is the log time of the expiry. Only in logged commands: a stream of effects has a PUT instead. */
        PUT_UNTIL
    }

    /** Where no table is meant, or any. */
    public static final int NO_TABLE = -1;

    private final CommandReader reader = new CommandReader(Limits.KEY_BYTES_MAX);
    private final Bytes none = new Bytes();
    private final Bytes details = new Bytes();
    private final Bytes expiredKey = new Bytes();
    private int nextExpired = -1;
    private int template;
    private int left;
    private Kind kind;
    private int tableId;
    private Bytes key = none;
    private Bytes value = none;
    private long number;

    /** Over no command yet. */
    public CommandChanges() {
    }

    /**
     * Put this over a command.
     *
     * @param buffer of the command.
     * @param offset of its first byte.
     * @param length in bytes.
     * @return this, before the first change; there is none where the bytes are no command.
     */
    public CommandChanges wrap(final DirectBuffer buffer, final int offset, final int length) {
        details.clear();
        nextExpired = -1;
        template = reader.read(buffer, offset, length, Limits.VALUE_BYTES_CAP);
        left = template < 0 ? 0 : 1;
        if (template == BatchDecoder.TEMPLATE_ID) {
            left = reader.batch().operations();
            reader.batch().firstOperation();
        }
        return this;
    }

    /**
     * Puts this over an applied entry. The keys that expired come first, and a table that is created or dropped has its id.
     *
     * @param command      that took effect; empty if there was none.
     * @param entryDetails as {@link ChangeDetails} encodes them.
     * @return this, before the first change.
     */
    public CommandChanges wrap(final Bytes command, final Bytes entryDetails) {
        wrap(command.buffer(), command.offset(), command.length());
        details.wrap(entryDetails);
        nextExpired = ChangeDetails.find(details, details.offset(), ChangeDetails.EXPIRED);
        return this;
    }

    /** @return whether the bytes are a message of the key-value machine. */
    public boolean isDecoded() {
        return template >= 0;
    }

    /** @return false behind the last change. */
    public boolean next() {
        while (advance()) {
            // A range that ends at or before its start removes nothing, and sorted maps throw at it.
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
        if (left == 0) {
            return false;
        }
        left--;
        tableId = reader.tableId();
        key = reader.key();
        value = none;
        number = 0;
        switch (template) {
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
                // A query: nobody logs one.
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
        value = none;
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
        value = kind == Kind.DELETE || kind == Kind.INCREMENT ? none : batch.value();
        number = kind == Kind.DELETE || kind == Kind.DELETE_RANGE ? 0 : batch.number();
    }

    /**
     * Does it concern these keys? Whatever happens to a table as a whole concerns everybody.
     *
     * @param wantedTable  or {@link #NO_TABLE} for all.
     * @param wantedPrefix with which the keys begin; empty for all.
     * @return whether it does.
     */
    public boolean concerns(final int wantedTable, final Bytes wantedPrefix) {
        return kind == Kind.CREATE_TABLE || kind == Kind.DROP_TABLE ||
            (wantedTable == NO_TABLE || wantedTable == tableId) && (kind == Kind.DELETE_RANGE || beginsWith(wantedPrefix));
    }

    private boolean beginsWith(final Bytes prefix) {
        return prefix.length() <= key.length() &&
            Bytes.compare(key.buffer(), key.offset(), prefix.length(), prefix.buffer(), prefix.offset(), prefix.length()) == 0;
    }

    /** @return what happens. */
    public Kind kind() {
        return kind;
    }

    /** @return where; {@link #NO_TABLE} for a table that is created or dropped, unless details were given. */
    public int tableId() {
        return tableId;
    }

    /** @return of the change; valid until the next one. */
    public Bytes key() {
        return key;
    }

    /** @return of a put; the upper bound of a range; empty otherwise. Valid until the next change. */
    public Bytes value() {
        return value;
    }

    /** @return time to live of a put in milliseconds, 0 for none; what an increment adds; the limit of a range delete, 0 for none. */
    public long number() {
        return number;
    }
}
