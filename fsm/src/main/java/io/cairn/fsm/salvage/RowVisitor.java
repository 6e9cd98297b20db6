package io.cairn.fsm.salvage;

/** Receives the rows of a range in order, and the gaps in which rows may be missing. Each method returns false to end the visit. */
public interface RowVisitor {
    /** @param value as it is stored, with its header. */
    boolean onRow(byte[] key, byte[] value);

    boolean onLost(KeySpan keys);
}
