package io.cairn.engine.pipeline.local;

import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.Test;

import static org.junit.jupiter.api.Assertions.assertEquals;

final class WriteWindowTest {
    private static final int WRITES_MAX = 8192;

    private final WriteWindow window = new WriteWindow(WRITES_MAX, 8 << 20);

    /** Passes one small asynchronous write through the window, and returns how many of its kind would fit at once. */
    private int passWrite() {
        final LocalWrite write = new LocalWrite(new UnsafeBuffer(new byte[LocalWrite.REPLY_BYTES_MAX]), null, done -> { });
        window.acquire(write);
        window.release(write.permits);
        return WRITES_MAX / write.permits;
    }

    @Test
    void shouldAdmitFewerAsynchronousWritesForOneWindowAfterABlockingOne() {
        assertEquals(WRITES_MAX, passWrite());
        window.onBlockingWrite();
        for (int i = 0; i < WRITES_MAX; i++) {
            assertEquals(2048, passWrite());
        }
        assertEquals(WRITES_MAX, passWrite());
    }
}
