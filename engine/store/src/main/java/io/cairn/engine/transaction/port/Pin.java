package io.cairn.engine.transaction.port;

import io.cairn.engine.client.KeyValueException;

/** One version of all tables. Once it is lost, for example with its member, its reads fail at once. */
public interface Pin extends Reads, AutoCloseable {
    /** Returns false if the version cannot read the table, which may have been created since. */
    boolean canRead(Table table);

    /** Returns the error with which the version was lost, or null if it is still available. */
    KeyValueException versionFailure();

    @Override
    void close();
}
