package io.cairn.bench.cluster;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.Map;
import java.util.stream.IntStream;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;

/** Torture takes these counts as proof that its partitions work, so they must equal what a member's driver is told to drop. */
final class LinksTest {
    private static final int MEMBERS = 3;
    private static final int PORT = 24_000;
    private static final int DATAGRAMS = 200;

    @Test
    void shouldCountExactlyTheDatagramsThatItDrops(@TempDir final Path directory) {
        final Path file = directory.resolve("links");
        final Links links = new Links(file, MEMBERS, PORT);
        final LossyLinks first = linksOf(file, 0);
        final LossyLinks second = linksOf(file, 1);
        links.setLoss(0, 1, Links.FULL_LOSS);
        links.setLoss(1, 2, 50);

        assertEquals(DATAGRAMS, lostCount(first, 1));
        assertEquals(0, lostCount(first, 2));
        assertEquals(0, lostCount(second, 0));
        final long partlyLost = lostCount(second, 2);
        final long[] dropped = links.droppedByLink();
        assertArrayEquals(new long[] {0, DATAGRAMS, 0, 0, 0, partlyLost, 0, 0, 0}, dropped);
        assertEquals(2, links.droppingLinkCount(new long[MEMBERS * MEMBERS]));

        links.heal();
        assertEquals(0, lostCount(first, 1));
        assertEquals(0, links.droppingLinkCount(dropped));
    }

    private static long lostCount(final LossyLinks from, final int to) {
        final InetSocketAddress destination = new InetSocketAddress(InetAddress.getLoopbackAddress(), PORT + to * Links.PORTS);
        return IntStream.range(0, DATAGRAMS).filter(i -> from.isLost(destination)).count();
    }

    private static LossyLinks linksOf(final Path file, final int member) {
        final Map<String, Object> properties = Map.of(Links.FILE, file, Links.MEMBER, member, Links.MEMBERS, MEMBERS, Links.PORT, PORT);
        properties.forEach((name, value) -> System.setProperty(name, value.toString()));
        try {
            return new LossyLinks();
        } finally {
            properties.keySet().forEach(System::clearProperty);
        }
    }
}
