package io.cairn.fsm.kv;

import io.cairn.fsm.Limits;
import io.cairn.fsm.command.StoredValue;
import io.cairn.fsm.salvage.TableRules;
import io.cairn.fsm.session.SessionRows;
import io.cairn.fsm.session.SessionTable;

/** The {@link TableRules} of the key-value machine, as the owner of each table states them. */
public final class KeyValueTableRules implements TableRules {
    @Override
    public int tablesMax() {
        return Limits.TABLES_MAX;
    }

    @Override
    public Kind kindOf(final String table) {
        return switch (table) {
            case SessionTable.TABLE_NAME -> Kind.SESSIONS;
            case LeaseTable.NAME -> Kind.LEASES;
            case UserTables.EXPIRIES_TABLE_NAME -> Kind.EXPIRIES;
            default -> Kind.USER;
        };
    }

    @Override
    public boolean mayHold(final Kind kind, final byte[] key, final byte[] value, final int nextTableId) {
        return switch (kind) {
            case USER -> isStoredValue(value);
            case SESSIONS -> key.length > 0 && SessionRows.mayHold(key, value);
            case LEASES -> key.length > 0 && LeaseTable.mayHold(key, value);
            case EXPIRIES -> ExpiryIndex.mayHold(key, value, nextTableId);
        };
    }

    private static boolean isStoredValue(final byte[] value) {
        final boolean isPlain = value.length >= StoredValue.PLAIN_HEADER && value[0] == StoredValue.PLAIN;
        final boolean isExpiring = value.length >= StoredValue.EXPIRING_HEADER && value[0] == StoredValue.EXPIRING;
        return isPlain || isExpiring;
    }
}
