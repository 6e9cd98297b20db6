package io.cairn.fsm.kv;

import io.cairn.fsm.codec.BatchDecoder;
import io.cairn.fsm.codec.CompareAndSetDecoder;
import io.cairn.fsm.codec.IncrementDecoder;
import io.cairn.fsm.codec.PutDecoder;
import io.cairn.fsm.codec.PutIfAbsentDecoder;
import io.cairn.fsm.command.BatchReader;
import io.cairn.fsm.command.CommandReader;

import java.util.Arrays;

/**
 * The tables whose unique index is in force, and the test for a command that writes to one of them past that index. Only a client has the function
 * of an index, so such a write could store a duplicate. The client says that it has checked its rows by giving its batch the table's marker
 * (docs/formats/indexes.md). Owned by the applying thread.
 */
final class UniqueTables {
    static final UniqueTables NONE = new UniqueTables(new int[0]);

    private final int[] ids;
    /** For each of {@link #ids}, whether the batch that is being tested has its marker. */
    private final boolean[] isMarked;

    /** @param ids ascending. */
    UniqueTables(final int[] ids) {
        this.ids = ids;
        isMarked = new boolean[ids.length];
    }

    /**
     * Returns true if a command may set a key of one of these tables, and lacks its marker.
     *
     * @param indexesId the id of the table of the indexes.
     */
    boolean isBypassedBy(final int templateId, final CommandReader command, final int indexesId) {
        return ids.length > 0 && switch (templateId) {
            case PutDecoder.TEMPLATE_ID, PutIfAbsentDecoder.TEMPLATE_ID, CompareAndSetDecoder.TEMPLATE_ID, IncrementDecoder.TEMPLATE_ID ->
                Arrays.binarySearch(ids, command.tableId()) >= 0;
            case BatchDecoder.TEMPLATE_ID -> isBypassedBy(command.batch(), indexesId);
            default -> false;
        };
    }

    private boolean isBypassedBy(final BatchReader batch, final int indexesId) {
        Arrays.fill(isMarked, false);
        batch.firstCondition();
        for (int i = 0; i < batch.conditions(); i++) {
            batch.nextCondition();
            final int slot = Arrays.binarySearch(ids, IndexNotes.markedTableId(batch, indexesId));
            if (slot >= 0) {
                isMarked[slot] = true;
            }
        }
        batch.firstOperation();
        for (int i = 0; i < batch.operations(); i++) {
            batch.nextOperation();
            final int slot = Arrays.binarySearch(ids, batch.tableId());
            if (slot >= 0 && !isMarked[slot] && (batch.kind() == BatchReader.PUT || batch.kind() == BatchReader.INCREMENT)) {
                return true;
            }
        }
        return false;
    }
}
