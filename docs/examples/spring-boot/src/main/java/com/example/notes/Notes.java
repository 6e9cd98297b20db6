package com.example.notes;

import io.cairn.engine.client.Codec;
import io.cairn.engine.client.KeyCodec;
import io.cairn.engine.client.KeyCodec.Pair;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.Transaction;
import io.cairn.engine.client.TypedTable;
import org.springframework.stereotype.Repository;

import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/** Notes by name, with a secondary index by word. One transaction changes a note and its index entries, so they always agree. */
@Repository
class Notes {
    private static final int FOUND_MAX = 100;

    private final KeyValueStore store;
    private final TypedTable<String, String> texts;
    /** The key is a word and the name of a note that has it; the value is empty. */
    private final TypedTable<Pair<String, String>, String> index;

    Notes(final KeyValueStore store) {
        this.store = store;
        texts = store.table(KeyValueStore.DEFAULT_TABLE, KeyCodec.STRING, Codec.STRING);
        index = store.table("words", KeyCodec.pair(KeyCodec.STRING, KeyCodec.STRING), Codec.STRING);
    }

    String get(final String name) {
        return texts.get(name);
    }

    List<String> namesWith(final String word) {
        return index.scan(KeyCodec.STRING.startingWith(word.toLowerCase(Locale.ROOT)).atMost(FOUND_MAX)).stream()
            .map(entry -> entry.getKey().second()).toList();
    }

    void put(final String name, final String text) {
        store.transaction(tx -> {
            remove(tx, name);
            texts.in(tx).put(name, text);
            words(text).forEach(word -> index.in(tx).put(new Pair<>(word, name), ""));
            return null;
        });
    }

    boolean delete(final String name) {
        return store.transaction(tx -> remove(tx, name));
    }

    private boolean remove(final Transaction tx, final String name) {
        final String old = texts.in(tx).get(name);
        if (old != null) {
            texts.in(tx).delete(name);
            words(old).forEach(word -> index.in(tx).delete(new Pair<>(word, name)));
        }
        return old != null;
    }

    private static Stream<String> words(final String text) {
        return Stream.of(text.toLowerCase(Locale.ROOT).split("(?U)\\W+")).filter(word -> !word.isEmpty());
    }
}
