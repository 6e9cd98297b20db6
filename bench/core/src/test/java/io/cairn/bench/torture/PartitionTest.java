package io.cairn.bench.torture;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.SplittableRandom;
import java.util.stream.IntStream;

import static org.junit.jupiter.api.Assertions.assertTrue;

final class PartitionTest {
    @ParameterizedTest
    @ValueSource(ints = {2, 3, 4, 5, 8})
    void shouldCutALinkInEveryShape(final int members) {
        final SplittableRandom random = new SplittableRandom(members);
        for (int i = 0; i < 1_000; i++) {
            final Partition partition = Partition.draw(members, random);
            assertTrue(IntStream.range(0, members * members).anyMatch(link -> partition.cuts(link / members, link % members)), partition::toString);
        }
    }
}
