package io.cairn.snapshot.cache;

import io.cairn.fsm.page.PageDescriptor;
import org.agrona.UnsafeApi;

import java.nio.Buffer;
import java.nio.ByteBuffer;

/** Lets a file channel read straight into a frame, so that a miss needs no copy and a thread no direct memory. Any thread. */
final class FrameBuffer {
    /** The field from which Agrona reads a buffer's address. */
    private static final long ADDRESS = UnsafeApi.objectFieldOffset(Buffer.class, "address");
    private static final ByteBuffer TEMPLATE = ByteBuffer.allocateDirect(PageDescriptor.PAGE_SIZE_MAX);
    /** Holds a JDK type only: a class of Cairn's in an application's thread would keep its class loader alive. */
    private static final ThreadLocal<ByteBuffer> VIEW = ThreadLocal.withInitial(TEMPLATE::duplicate);

    private FrameBuffer() {
    }

    /** @return a buffer over those bytes, valid until this thread's next call. */
    static ByteBuffer wrap(final long address, final int length) {
        final ByteBuffer view = VIEW.get();
        UnsafeApi.putLong(view, ADDRESS, address);
        return view.clear().limit(length);
    }
}
