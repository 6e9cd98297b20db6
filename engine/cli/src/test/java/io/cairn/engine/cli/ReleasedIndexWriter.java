package io.cairn.engine.cli;

import io.cairn.engine.CairnClient;
import io.cairn.engine.CairnClientContext;
import io.cairn.engine.client.Codec;
import io.cairn.engine.client.Index;
import io.cairn.engine.client.KeyCodec;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.TypedTable;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.List;

import static java.nio.charset.StandardCharsets.UTF_8;

/** Runs on the class path of the previous release. For each line {@code ACTION KEY} it writes an indexed table, and prints its own count. */
public final class ReleasedIndexWriter {
    private ReleasedIndexWriter() {
    }

    /** @param arguments the cluster's endpoint. */
    public static void main(final String[] arguments) throws IOException {
        final Index<String, Integer> byLength = Index.of("length", KeyCodec.INT, String::length);
        final BufferedReader in = new BufferedReader(new InputStreamReader(System.in, UTF_8));
        try (CairnClient client = CairnClient.connect(new CairnClientContext().cluster(arguments[0]).timeout(Duration.ofSeconds(120)));
            KeyValueStore store = client.keyValueStore()) {
            for (String line = in.readLine(); line != null; line = in.readLine()) {
                final TypedTable<Long, String> words = store.table("words", KeyCodec.LONG, Codec.STRING, List.of(byLength));
                final long key = Long.parseLong(line.split(" ")[1]);
                switch (line.split(" ")[0]) {
                    case "put" -> words.put(key, "typed");
                    case "delete" -> words.delete(key);
                    case "raw-put" -> words.raw().put(KeyCodec.LONG.encode(key), Codec.STRING.encode("raw"));
                    case "raw-delete" -> words.raw().delete(KeyCodec.LONG.encode(key));
                    case "mixed" -> store.runTransaction(transaction -> {
                        transaction.table(words.raw()).delete(KeyCodec.LONG.encode(key));
                        words.in(transaction).put(key, "in a transaction");
                    });
                    default -> throw new IllegalArgumentException(line);
                }
                // This range leaves out the outdated entries, which a lookup would delete.
                System.out.println(words.by(byLength).count(KeyCodec.INT.atLeast(2)));
            }
        }
    }
}
