package io.cairn.wal.io.disk;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.List;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

final class SharingRetryTest {
    private final List<Long> pausesNs = new ArrayList<>();

    private void failTimes(final int count, final IOException failure) throws IOException {
        SharingRetry.run(() -> {
            if (pausesNs.size() < count) {
                throw failure;
            }
        }, 3, pausesNs::add);
    }

    @Test
    void shouldOutlastAShortSharingViolation() throws IOException {
        failTimes(2, new FileSystemException("file", null, "Sharing violation"));
        assertEquals(List.of(1_000_000L, 2_000_000L), pausesNs);
    }

    @Test
    void shouldGiveUpOnALastingRefusal() {
        assertThrows(AccessDeniedException.class, () -> failTimes(Integer.MAX_VALUE, new AccessDeniedException("file")));
        assertEquals(3, pausesNs.size());
    }

    @Test
    void shouldNotRepeatOtherFailures() {
        assertThrows(NoSuchFileException.class, () -> failTimes(1, new NoSuchFileException("file")));
        assertEquals(List.of(), pausesNs);
    }
}
