package io.cairn.engine.client.typed;

import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueTable.Page;
import io.cairn.engine.client.KeyValueTable.Row;

import java.util.function.Function;

/** Reads all tables of a store at one version. Owned by the thread that got it. */
public interface OneVersion {
    /** A table that may be able to read a version of its store from this process's own pages. */
    interface Source {
        /**
         * Runs a task on a version that is at least as recent as a read that begins now.
         *
         * @return null if the task does, if the store is remote or has a timeout, or if the version fails. Other reads then give the reason.
         */
        <T> T tryReadLocalVersion(Function<OneVersion, T> task);
    }

    /** Returns the index of the last entry that the version includes. */
    long logIndex();

    /** Returns null if the key is absent. */
    Row row(int tableId, byte[] key);

    Page page(int tableId, KeyRange range);

    long count(int tableId, KeyRange range);
}
