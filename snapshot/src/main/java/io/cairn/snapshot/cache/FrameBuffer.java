package io.cairn.snapshot.cache;

import io.cairn.fsm.page.PageDescriptor;
import org.agrona.UnsafeApi;

import java.nio.Buffer;
import java.nio.ByteBuffer;

/** Lets a file channel read directly into a cache frame, so that a miss needs no copy and no per-thread direct memory. Thread-safe. */
final class FrameBuffer {
    /** The offset of the address field in {@link Buffer}, which Agrona also reads. */
    private static final long ADDRESS = UnsafeApi.objectFieldOffset(Buffer.class, "address");
    private static final ByteBuffer TEMPLATE = ByteBuffer.allocateDirect(PageDescriptor.PAGE_SIZE_MAX);
    /** Holds only a JDK type, because a Cairn class in an application's thread-local would keep Cairn's class loader alive. */
    private static final ThreadLocal<ByteBuffer> VIEW = ThreadLocal.withInitial(TEMPLATE::duplicate);

    private FrameBuffer() {
    }

    /** Returns a buffer over the given memory, valid until this thread's next call. */
    static ByteBuffer wrap(final long address, final int length) {
        final ByteBuffer view = VIEW.get();
        UnsafeApi.putLong(view, ADDRESS, address);
        return view.clear().limit(length);
    }
}
