package io.cairn.snapshot.plan;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;

import static org.junit.jupiter.api.Assertions.assertTrue;

/**
 * Runs recorded traces of dirty pages through {@link CleaningPace} with the default chain length, and bounds what is written and kept. Every page
 * counts with the same size, about that of a compressed page of JSON values. The figures are printed.
 */
final class CleaningTraceTest {
    private static final int KEYS = 20_000;
    private static final long PAGE_BYTES = 1_600;
    private static final long LOG_BYTES_PER_PUT = 400;
    private static final int LENGTH_MAX = 64;

    private final SplittableRandom random = new SplittableRandom(1);
    /** The newest chain, the oldest element first. */
    private List<Element> chain = List.of();
    private Element fallback;
    private final Element[] owners = new Element[1 << 16];
    private long logPosition;
    /** The size of the state in the newest snapshot. */
    private long stateBytes;
    private long changedBytes;
    private long writtenBytes;
    private double filesPeak;
    private double logPeak;
    private int lengthPeak;
    private int fallbackCount;

    private static final class Element {
        private List<Element> chain;
        private long storedBytes;
        private long liveBytes;
        private long quotaBytes;
        private long logPosition;
    }

    @Test
    void shouldBoundTheCostOfUniformOverwritesInLargeSnapshots() {
        replay("uniform, 4 % of the keys", new DirtyPageTrace(KEYS, 60, KEYS / 25, () -> random.nextInt(KEYS)), 1.45, 4.5, 0.65);
    }

    @Test
    @Tag("full")
    void shouldBoundTheCostOfUniformOverwritesInSmallSnapshots() {
        replay("uniform, 0.4 % of the keys", new DirtyPageTrace(KEYS, 300, KEYS / 250, () -> random.nextInt(KEYS)), 1.45, 5.4, 0.35);
    }

    @Test
    @Tag("full")
    void shouldBoundTheCostOfAHotSet() {
        final LongSupplier keys = () -> random.nextInt(random.nextInt(100) == 0 ? KEYS : KEYS / 20);
        replay("99 % of the puts on 5 % of the keys", new DirtyPageTrace(KEYS, 300, KEYS / 100, keys), 1.95, 6, 0.9);
    }

    @Test
    void shouldBoundTheCostOfASequentialLoad() {
        final long[] next = {0};
        replay("sequential load", new DirtyPageTrace(0, 300, 100, () -> next[0]++), 2.5, 2.3, 2);
    }

    @Test
    @Tag("full")
    void shouldBoundTheCostOfATrickleIntoALargeState() {
        replay("trickle, 2 puts a snapshot", new DirtyPageTrace(KEYS, 2_500, 2, () -> random.nextInt(KEYS)), 3.6, 5.3, 0.35);
    }

    private void replay(final String name, final DirtyPageTrace trace, final double writtenMax, final double filesMax, final double logMax) {
        trace.snapshots.forEach(this::write);
        final double written = (double)writtenBytes / changedBytes;
        final String figures = String.format(
            Locale.ROOT, "%s: %.2f bytes written per changed byte; peak per live byte: files %.2f, log %.2f; chain of %d; %d fallbacks",
            name, written, filesPeak, logPeak, lengthPeak, fallbackCount);
        System.out.println(figures);
        assertTrue(written <= writtenMax && filesPeak <= filesMax && logPeak <= logMax && lengthPeak <= LENGTH_MAX + 1, figures);
        assertTrue(fallback.logPosition > logPosition / 10, "the fallback must advance");
    }

    private void write(final DirtyPageTrace.Snapshot snapshot) {
        final Element top = new Element();
        final int[] unchanged = snapshot.live().stream().filter(page -> !snapshot.changed().get(page)).toArray();
        chain.forEach(element -> element.liveBytes = 0);
        Arrays.stream(unchanged).forEach(page -> owners[page].liveBytes += PAGE_BYTES);
        snapshot.changed().stream().forEach(page -> owners[page] = top);
        top.storedBytes = snapshot.changed().cardinality() * PAGE_BYTES;
        logPosition += snapshot.puts() * LOG_BYTES_PER_PUT;
        top.logPosition = logPosition;
        if (!chain.isEmpty()) {
            changedBytes += top.storedBytes;
            copy(choose(top.storedBytes, snapshot.puts()), unchanged, top);
            writtenBytes += top.storedBytes;
        }
        // The peak is just before the publication, when nothing is removed yet. A state of a few pages says nothing.
        if (snapshot.live().cardinality() >= 100) {
            final double liveBytes = snapshot.live().cardinality() * PAGE_BYTES;
            filesPeak = Math.max(filesPeak, (keptBytes() + top.storedBytes) / liveBytes);
            logPeak = Math.max(logPeak, logBytes() / liveBytes);
        }
        stateBytes = snapshot.live().cardinality() * PAGE_BYTES;
        publish(top);
    }

    private CleaningPace.Choice choose(final long newBytes, final int puts) {
        final long[] storedBytes = chain.stream().mapToLong(element -> element.storedBytes).toArray();
        final long[] liveBytes = chain.stream().mapToLong(element -> element.liveBytes).toArray();
        final long pageBytes = (Arrays.stream(liveBytes).sum() + newBytes) * 4096 / PAGE_BYTES;
        final long grownBytes = Arrays.stream(liveBytes).sum() + newBytes - stateBytes;
        // With a step of one byte, the state counts as a large one, whose step is a share of its size.
        return new CleaningPace(storedBytes, liveBytes, newBytes, grownBytes, pageBytes, puts * LOG_BYTES_PER_PUT / 2, logBytes(),
            Long.MAX_VALUE / 4, 1, 0, LENGTH_MAX).choose();
    }

    private void copy(final CleaningPace.Choice choice, final int[] unchanged, final Element top) {
        long left = choice.oldestBytes();
        for (int i = 0; i < chain.size(); i++) {
            final Element element = chain.get(i);
            element.quotaBytes = i >= chain.size() - choice.newestCount() ? element.liveBytes : Math.min(left, element.liveBytes);
            left -= Math.min(left, element.quotaBytes);
        }
        for (final int page : unchanged) {
            if (owners[page].quotaBytes > 0) {
                owners[page].quotaBytes -= PAGE_BYTES;
                owners[page].liveBytes -= PAGE_BYTES;
                owners[page] = top;
                top.storedBytes += PAGE_BYTES;
            }
        }
    }

    private void publish(final Element top) {
        final int[] needed = IntStream.range(0, chain.size()).filter(i -> chain.get(i).liveBytes > 0).toArray();
        final int first = needed.length == 0 ? chain.size() : needed[0];
        if (first > 0) {
            fallback = chain.get(first - 1);
            fallbackCount++;
        }
        top.chain = new ArrayList<>(chain.subList(first, needed.length == 0 ? first : needed[needed.length - 1] + 1));
        top.chain.add(top);
        chain = top.chain;
        lengthPeak = Math.max(lengthPeak, chain.size());
    }

    /** The fallback, and each element of the newest chain as a future one. */
    private long keptBytes() {
        final Set<Element> kept = new HashSet<>(fallback == null ? List.of() : fallback.chain);
        kept.addAll(chain);
        kept.addAll(chain.isEmpty() ? List.of() : chain.get(0).chain);
        return kept.stream().mapToLong(element -> element.storedBytes).sum();
    }

    private long logBytes() {
        return logPosition - (fallback == null ? 0 : fallback.logPosition);
    }
}
