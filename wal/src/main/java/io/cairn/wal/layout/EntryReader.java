package io.cairn.wal.layout;

import org.agrona.DirectBuffer;

import java.util.List;

/** Reads verified entries in order from a stored log or a backup of one. {@code LogReader} documents the methods. Not thread-safe. */
public interface EntryReader extends AutoCloseable {
    long firstIndex();

    long floor();

    boolean isClosedInOrder();

    void seek(long fromIndex);

    boolean next();

    String end();

    List<String> warnings();

    boolean mayLackEntries();

    long index();

    long term();

    int chain();

    int type();

    int flags();

    long timestampMs();

    DirectBuffer payload();

    @Override
    void close();
}
