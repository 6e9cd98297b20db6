package io.cairn.engine.cli.kv;

import io.cairn.engine.Cairn;
import io.cairn.engine.EngineContext;
import io.cairn.engine.cli.CliRun;
import io.cairn.engine.client.Codec;
import io.cairn.engine.client.KeyCodec;
import io.cairn.engine.client.KeyCodec.Pair;
import io.cairn.engine.client.KeyCodec.Triple;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.TypedTable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.ByteArrayInputStream;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** For each built-in key codec and for tuples, the commands select the rows that the typed calls select, and a scan loads as the same rows. */
@Tag("full")
final class TypedKeysPropertyTest {
    private static final long SEED = Long.getLong("seed", 1);
    private static final int ROWS = 40;
    private static final int RANGES = 4;
    private static final List<String> PLAIN = List.of("a", "b", "7", "ö", " ", ",", "\\", "-", "\uD83D\uDE00");
    private static final List<String> AWKWARD =
        List.of("a", "b", ",", "\\", "\\x2c", "\t", "\n", "\r", "\"", "\0", "\u0001", " ", "\uFEFF", "\uD83D\uDE00");

    private final SplittableRandom random = new SplittableRandom(SEED);

    @TempDir
    private Path dir;

    /** A key, and its text as the manual describes it. */
    private record Key<K>(K value, String text) {
    }

    /** @param leading the type of the leading parts of a tuple, or null. */
    private record Type<K>(KeyCodec<K> codec, Supplier<Key<K>> keys, Type<?> leading) {
    }

    /** The options of a range, and the same range for the typed calls. */
    private record Range(KeyRange typed, String... options) {
    }

    /** What the typed calls gave. Each row's value is its number. */
    private record Expected(String table, Range range, List<String> values, long count) {
    }

    @Test
    void shouldSelectAndCopyTheRowsOfTheTypedCalls() {
        final List<Type<?>> types = types();
        final List<Expected> reads = new ArrayList<>();
        try (Cairn cairn = open()) {
            types.forEach(type -> reads.addAll(fill(cairn, "rows" + types.indexOf(type), type)));
        }
        assertTrue(reads.stream().filter(read -> read.count() > 0).count() > reads.size() / 2, "seed " + SEED);
        for (final Expected read : reads) {
            final String where = "seed " + SEED + ", " + read.table() + ", " + Arrays.toString(read.range().options());
            final String lines = kv(new byte[0], read.table(), "scan", read.range().options()).out;
            assertEquals(read.values(), lines.lines().map(line -> line.substring(line.indexOf('\t') + 1)).toList(), where);
            assertEquals(read.count() + "\n", kv(new byte[0], read.table(), "count", read.range().options()).out, where);
        }
        final List<Range> deletes = new ArrayList<>();
        for (int i = 0; i < types.size(); i++) {
            final byte[] lines = kv(new byte[0], "rows" + i, "scan").outBytes;
            kv(lines, "rows" + i + "-copy", "load", i % 2 == 0 ? new String[] {"-"} : new String[] {"-", "--sort"});
            deletes.add(range(types.get(i), random.nextInt(RANGES)));
            kv(new byte[0], "rows" + i, "delete", deletes.get(i).options());
        }
        try (Cairn cairn = open()) {
            for (int i = 0; i < types.size(); i++) {
                final String where = "seed " + SEED + ", " + types.get(i).codec().name() + ", " + Arrays.toString(deletes.get(i).options());
                assertEquals(stored(cairn, "rows" + i + "-model"), stored(cairn, "rows" + i + "-copy"), where);
                cairn.table("rows" + i + "-model", types.get(i).codec(), Codec.STRING).deleteRange(deletes.get(i).typed());
                assertEquals(stored(cairn, "rows" + i + "-model"), stored(cairn, "rows" + i), where);
            }
        }
    }

    private Cairn open() {
        return Cairn.open(new EngineContext().dataDirectory(dir).profile("small").set("durability", "os"));
    }

    private static List<String> stored(final Cairn cairn, final String table) {
        return cairn.table(table).scan(KeyRange.all()).stream().map(row -> HexFormat.of().formatHex(row.key()) + new String(row.value(), UTF_8))
            .toList();
    }

    private CliRun kv(final byte[] input, final String table, final String command, final String... options) {
        final Stream<String> start = Stream.of("kv", command, "--data-dir", dir.toString(), "--profile=small", "--durability=os", "--table", table);
        final CliRun run = CliRun.withInput(new ByteArrayInputStream(input), Stream.concat(start, Stream.of(options)).toArray(String[]::new));
        assertEquals(0, run.code, "seed " + SEED + ": " + run.err);
        return run;
    }

    private <K> List<Expected> fill(final Cairn cairn, final String name, final Type<K> type) {
        final TypedTable<K, String> table = cairn.table(name, type.codec(), Codec.STRING);
        final TypedTable<K, String> model = cairn.table(name + "-model", type.codec(), Codec.STRING);
        cairn.table(name + "-copy", type.codec(), Codec.STRING);
        for (int row = 0; row < ROWS; row++) {
            final K key = type.keys().get().value();
            table.put(key, "row " + row);
            model.put(key, "row " + row);
        }
        return IntStream.range(0, RANGES).mapToObj(kind -> range(type, kind)).map(range ->
            new Expected(name, range, table.scan(range.typed()).stream().map(Map.Entry::getValue).toList(), table.count(range.typed()))).toList();
    }

    private Range range(final Type<?> type, final int kind) {
        final boolean isPrefix = kind == RANGES - 1 && type.leading() != null;
        Type<?> start = isPrefix ? type.leading() : type;
        while (start.leading() != null && random.nextBoolean()) {
            start = start.leading();
        }
        return isPrefix ? startingWith(start) : bounds(start, kind);
    }

    private <K> Range startingWith(final Type<K> type) {
        final Key<K> key = bound(type);
        return new Range(type.codec().startingWith(key.value()), "--prefix=" + key.text() + ",");
    }

    private <K> Range bounds(final Type<K> type, final int kind) {
        final List<Key<K>> keys = Stream.of(bound(type), bound(type))
            .sorted((a, b) -> Arrays.compareUnsigned(type.codec().encode(a.value()), type.codec().encode(b.value()))).toList();
        final Key<K> from = keys.get(0);
        final Key<K> to = keys.get(1);
        return switch (kind) {
            case 0 -> new Range(type.codec().atLeast(from.value()), "--from=" + from.text());
            case 1 -> new Range(type.codec().lessThan(to.value()), "--to=" + to.text());
            default -> new Range(type.codec().between(from.value(), to.value()), "--from=" + from.text(), "--to=" + to.text());
        };
    }

    /** An empty option sets no bound, and tuples refuse the typed bound of a single string that has a NUL. */
    private <K> Key<K> bound(final Type<K> type) {
        return Stream.generate(type.keys()).filter(key -> !key.text().isEmpty() && (type.leading() != null || !key.text().contains("\\x00")))
            .findFirst().orElseThrow();
    }

    private List<Type<?>> types() {
        final Type<Boolean> booleans = printed(KeyCodec.BOOLEAN, random::nextBoolean);
        final Type<Integer> ints = printed(KeyCodec.INT, () -> pick(Integer.MIN_VALUE, Integer.MAX_VALUE, random.nextInt(-2, 3), random.nextInt()));
        final Type<Long> longs = printed(KeyCodec.LONG, () -> pick(Long.MIN_VALUE, Long.MAX_VALUE, random.nextLong(-2, 3), random.nextLong()));
        final Type<Double> doubles = printed(KeyCodec.DOUBLE, () -> random.nextBoolean() ? Double.longBitsToDouble(random.nextLong()) :
            pick(0.0, -0.0, Double.NaN, Double.POSITIVE_INFINITY, Double.NEGATIVE_INFINITY, Double.MIN_VALUE, random.nextDouble()));
        final Type<UUID> ids = printed(KeyCodec.UUID, () -> new UUID(random.nextLong(), random.nextLong()));
        final Type<Instant> times = printed(KeyCodec.INSTANT, () -> pick(Instant.MIN, Instant.MAX, Instant.ofEpochSecond(random.nextInt()),
            Instant.ofEpochSecond(random.nextLong(-1L << 40, 1L << 40), random.nextInt(1_000_000_000))));
        final Type<String> strings = type(KeyCodec.STRING, () -> string(AWKWARD, 0), text -> part(text.getBytes(UTF_8)));
        final Type<byte[]> arrays = type(KeyCodec.BYTES, () -> new byte[] {(byte)random.nextInt(256), (byte)random.nextInt(-1, 2)}, this::part);
        return List.of(booleans, ints, longs, doubles, ids, times, printed(KeyCodec.STRING, () -> string(PLAIN, 1)),
            type(KeyCodec.BYTES, () -> string(PLAIN, 1).getBytes(UTF_8), bytes -> new String(bytes, UTF_8)),
            pair(strings, times), pair(longs, strings), pair(strings, strings), pair(booleans, pair(arrays, doubles)),
            pair(pair(ints, strings), ids), triple(booleans, strings, arrays));
    }

    private String part(final byte[] bytes) {
        return HexFormat.of().withPrefix("\\x").formatHex(bytes);
    }

    private String string(final List<String> pieces, final int piecesMin) {
        return IntStream.range(0, random.nextInt(piecesMin, 3)).mapToObj(i -> pieces.get(random.nextInt(pieces.size())))
            .collect(Collectors.joining());
    }

    @SafeVarargs
    private <T> T pick(final T... choices) {
        return choices[random.nextInt(choices.length)];
    }

    private static <K> Type<K> printed(final KeyCodec<K> codec, final Supplier<K> values) {
        return type(codec, values, String::valueOf);
    }

    private static <K> Type<K> type(final KeyCodec<K> codec, final Supplier<K> values, final Function<K, String> text) {
        return new Type<>(codec, () -> {
            final K value = values.get();
            return new Key<>(value, text.apply(value));
        }, null);
    }

    private static <A, B> Type<Pair<A, B>> pair(final Type<A> first, final Type<B> second) {
        return new Type<>(KeyCodec.pair(first.codec(), second.codec()), () -> {
            final Key<A> a = first.keys().get();
            final Key<B> b = second.keys().get();
            return new Key<>(new Pair<>(a.value(), b.value()), a.text() + "," + b.text());
        }, first);
    }

    private static <A, B, C> Type<Triple<A, B, C>> triple(final Type<A> first, final Type<B> second, final Type<C> third) {
        final Type<Pair<A, B>> leading = pair(first, second);
        return new Type<>(KeyCodec.triple(first.codec(), second.codec(), third.codec()), () -> {
            final Key<Pair<A, B>> start = leading.keys().get();
            final Key<C> end = third.keys().get();
            return new Key<>(new Triple<>(start.value().first(), start.value().second(), end.value()), start.text() + "," + end.text());
        }, leading);
    }
}
