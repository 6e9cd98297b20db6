package io.cairn.engine.versions;

import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.typed.StreamRead;
import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class RevocableVersionsTest {
    private static final byte[] QUERY = new byte[0];

    private final RevocableVersions versions = new RevocableVersions(32);
    private int closeCount;
    private Runnable duringQuery = () -> { };

    private RevocableVersion add(final long index, final StreamRead read) {
        return versions.add(new Version() {
            @Override
            public long index() {
                return index;
            }

            @Override
            public Answer query(final byte[] query) {
                duringQuery.run();
                return new Answer(0, null);
            }

            @Override
            public void close() {
                closeCount++;
            }
        }, read);
    }

    @Test
    void shouldReleaseAVersionOnceAndOnlyAfterItsRunningQuery() {
        final RevocableVersion version = add(1, new StreamRead("reader", false));
        duringQuery = () -> {
            assertTrue(versions.takeStalest(2));
            assertEquals(0, closeCount);
        };
        version.query(QUERY);
        assertEquals(1, closeCount);
        assertEquals(ReplyStatus.UNAVAILABLE, assertThrows(KeyValueException.class, () -> version.query(QUERY)).status());
        version.close();
        assertEquals(1, closeCount);
    }

    @Test
    void shouldSpareOtherOwnersReadersThatReturnedAndAttendedOnes() {
        IntStream.range(0, 100).forEach(i -> add(1, new StreamRead("careless", false)));
        final StreamRead returning = new StreamRead("careless", false);
        final List<RevocableVersion> spared =
            List.of(add(1, new StreamRead("other", false)), add(1, returning), add(1, new StreamRead("careless", true)));
        returning.onRead();
        IntStream.range(0, 1_000).forEach(i -> add(1, new StreamRead("careless", false)));

        spared.forEach(version -> assertNull(version.endReason()));
        assertTrue(1_103 - closeCount <= 33);
    }

    private void abandonAfterFiveRows(final int count) {
        for (int i = 0; i < count; i++) {
            final StreamRead read = new StreamRead("careless", false);
            add(1, read);
            IntStream.range(0, 5).forEach(row -> read.onRead());
        }
    }

    @Test
    void shouldSpareAnOuterLoopThatBeginsAfterOtherStreamsWereAbandoned() {
        abandonAfterFiveRows(100);
        final RevocableVersion outer = add(1, new StreamRead("careless", false));
        abandonAfterFiveRows(1_000);

        assertNull(outer.endReason());
    }

    @Test
    void shouldSpareTheOldestStreamAmongOthersThatWereReadFurther() {
        final RevocableVersion outer = add(1, new StreamRead("careless", false));
        for (int rows = 1; rows < 100; rows++) {
            final StreamRead read = new StreamRead("careless", false);
            add(1, read);
            IntStream.range(0, rows).forEach(row -> read.onRead());
        }
        assertNull(outer.endReason());
    }

    @Test
    void shouldAllowAReaderPausesThatGrowWithItsReadingUpToTenSeconds() {
        final StreamRead read = new StreamRead("reader", false);
        assertTrue(read.seemsAbandoned(read.lastNs()));
        IntStream.range(0, 1_000).forEach(row -> read.onRead());
        assertFalse(read.seemsAbandoned(read.lastNs() + TimeUnit.MILLISECONDS.toNanos(99)));
        IntStream.range(0, 200_000).forEach(row -> read.onRead());
        assertFalse(read.seemsAbandoned(read.lastNs() + TimeUnit.SECONDS.toNanos(9)));
        assertTrue(read.seemsAbandoned(read.lastNs() + TimeUnit.SECONDS.toNanos(10)));
    }

    @Test
    void shouldTakeAStreamThatIsStillReadOnlyAsTheLastResort() {
        final StreamRead read = new StreamRead("reader", false);
        final RevocableVersion reading = add(1, read);
        final RevocableVersion attended = add(1, new StreamRead("reader", true));
        IntStream.range(0, 100_000).forEach(row -> read.onRead());
        add(1, new StreamRead("careless", false));
        assertTrue(versions.takeStalest(2));
        add(1, new StreamRead("careless", false));
        assertTrue(versions.takeAbandoned(2));

        assertFalse(versions.takeStalest(2));
        assertNull(reading.endReason());
        assertTrue(versions.takeAsLastResort(2));
        assertEquals(RevocableVersion.Reason.NO_ROOM, reading.endReason());
        assertNull(attended.endReason());
    }

    @Test
    void shouldTakeNoVersionThatHoldsNothingOldAndAttendedOnesOnlyOnRequest() {
        final RevocableVersion current = add(5, new StreamRead("reader", false));
        final RevocableVersion attended = add(4, new StreamRead("reader", true));

        assertFalse(versions.takeStalest(5));
        assertFalse(versions.takeIdle(5, RevocableVersion.Reason.NO_ROOM));
        assertTrue(versions.takeAsLastResort(5));
        assertFalse(versions.holdsBefore(5));
        assertNull(current.endReason());
        assertEquals(RevocableVersion.Reason.NO_ROOM, attended.endReason());
    }
}
