package io.cairn.engine.net.peer;

import io.aeron.Image;
import io.aeron.logbuffer.ControlledFragmentHandler;
import io.aeron.logbuffer.FrameDescriptor;
import io.aeron.logbuffer.Header;
import io.cairn.wal.io.system.NativeMemory;
import org.agrona.BitUtil;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import java.util.ArrayList;
import java.util.List;

/**
 * Reassembles the fragmented messages of one subscription, in a buffer for each image, and frees that buffer when the image closes. A peer gets a new
 * image with every restart and every replaced link. Aeron's assemblers leave their direct buffers to the garbage collector, which may not run for
 * days in a member that allocates nothing.
 *
 * <p>Owned by the thread that polls the subscription.
 */
final class ImageAssemblers implements ControlledFragmentHandler {
    private static final int CAPACITY_MIN = 64 << 10;
    private static final int NO_MESSAGE = -1;

    private final ControlledFragmentHandler handler;
    private final List<Assembler> assemblers = new ArrayList<>();

    /** @param handler gets each whole message, with the header of its last fragment. If it aborts, it gets the message again. */
    ImageAssemblers(final ControlledFragmentHandler handler) {
        this.handler = handler;
    }

    /** Ignores a fragment that does not follow the previous one of its message, so the caller can drop a message by dropping its first fragment. */
    @Override
    public Action onFragment(final DirectBuffer buffer, final int offset, final int length, final Header header) {
        if ((header.flags() & FrameDescriptor.UNFRAGMENTED) == FrameDescriptor.UNFRAGMENTED) {
            return handler.onFragment(buffer, offset, length, header);
        }
        final Image image = (Image)header.context();
        Assembler assembler = find(image);
        if ((header.flags() & FrameDescriptor.BEGIN_FRAG_FLAG) != 0) {
            if (assembler == null) {
                assembler = new Assembler(image);
                assemblers.add(assembler);
            }
            assembler.filledLength = 0;
        } else if (assembler == null || assembler.nextTermOffset != header.termOffset()) {
            return Action.CONTINUE;
        }
        return assembler.add(buffer, offset, length, header);
    }

    private Assembler find(final Image image) {
        for (int i = 0; i < assemblers.size(); i++) {
            if (assemblers.get(i).image == image) {
                return assemblers.get(i);
            }
        }
        return null;
    }

    /** Frees the buffers of the images that have closed. Must not be called by the handler. */
    void freeClosed() {
        for (int i = assemblers.size() - 1; i >= 0; i--) {
            if (assemblers.get(i).image.isClosed()) {
                assemblers.remove(i).free();
            }
        }
    }

    /** Frees all buffers, and drops the partial messages in them. Must not be called by the handler. */
    void clear() {
        assemblers.forEach(Assembler::free);
        assemblers.clear();
    }

    /** The message that is arriving on one image. Its fragments are in one term, which bounds its length. */
    private final class Assembler {
        private final Image image;
        private UnsafeBuffer message = new UnsafeBuffer(NativeMemory.allocate(CAPACITY_MIN));
        /** The length of the fragments so far. It never includes the last one, which is added again after an abort. */
        private int filledLength;
        private int nextTermOffset = NO_MESSAGE;

        private Assembler(final Image image) {
            this.image = image;
        }

        private Action add(final DirectBuffer buffer, final int offset, final int length, final Header header) {
            final int end = filledLength + length;
            if (end > message.capacity()) {
                final UnsafeBuffer larger = new UnsafeBuffer(NativeMemory.allocate(BitUtil.findNextPositivePowerOfTwo(end)));
                larger.putBytes(0, message, 0, filledLength);
                free();
                message = larger;
            }
            message.putBytes(filledLength, buffer, offset, length);
            if ((header.flags() & FrameDescriptor.END_FRAG_FLAG) == 0) {
                filledLength = end;
                nextTermOffset = header.nextTermOffset();
                return Action.CONTINUE;
            }
            final Action action = handler.onFragment(message, 0, end, header);
            nextTermOffset = action == Action.ABORT ? nextTermOffset : NO_MESSAGE;
            return action;
        }

        private void free() {
            NativeMemory.release(message.byteBuffer());
        }
    }
}
