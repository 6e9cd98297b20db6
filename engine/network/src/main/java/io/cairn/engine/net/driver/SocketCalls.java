package io.cairn.engine.net.driver;

import com.kenai.jffi.CallContext;
import com.kenai.jffi.CallingConvention;
import com.kenai.jffi.Invoker;
import com.kenai.jffi.LastError;
import com.kenai.jffi.Library;
import com.kenai.jffi.Type;
import io.cairn.wal.platform.NativeStub;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.ByteBuffer;

/**
 * The socket calls of 64-bit Linux that Java lacks. Each returns the C function's result, or the negated errno value. Use this class only if
 * {@link io.cairn.wal.io.system.NativeMemory#hasNativeCode} is true. Thread-safe.
 */
final class SocketCalls {
    private static final Invoker INVOKER = NativeStub.invoker();
    private static final CallContext OPTION = signature(Type.SINT, Type.SINT, Type.SINT, Type.SINT, Type.POINTER, Type.UINT64);
    private static final CallContext MESSAGE = signature(Type.SINT64, Type.SINT, Type.POINTER, Type.SINT);
    private static final long GETSOCKOPT = Library.getDefault().getSymbolAddress("getsockopt");
    private static final long SETSOCKOPT = Library.getDefault().getSymbolAddress("setsockopt");
    private static final long SENDMSG = Library.getDefault().getSymbolAddress("sendmsg");
    private static final long RECVMSG = Library.getDefault().getSymbolAddress("recvmsg");
    /** An option's value and its length. Guarded by the class's monitor. */
    private static final UnsafeBuffer VALUE = new UnsafeBuffer(ByteBuffer.allocateDirect(2 * Integer.BYTES));

    private SocketCalls() {
    }

    private static CallContext signature(final Type result, final Type... parameters) {
        return CallContext.getCallContext(result, parameters, CallingConvention.DEFAULT, true);
    }

    /** Returns the value of an integer option that is never negative. */
    static synchronized int option(final int fd, final int level, final int name) {
        final long value = VALUE.addressOffset();
        VALUE.putInt(Integer.BYTES, Integer.BYTES);
        final int result = orError(INVOKER.invokeN5(OPTION, GETSOCKOPT, fd, level, name, value, value + Integer.BYTES));
        return result < 0 ? result : VALUE.getInt(0);
    }

    static synchronized int option(final int fd, final int level, final int name, final int value) {
        VALUE.putInt(0, value);
        return orError(INVOKER.invokeN5(OPTION, SETSOCKOPT, fd, level, name, VALUE.addressOffset(), Integer.BYTES));
    }

    /** @param header the address of a {@code struct msghdr}. */
    static int send(final int fd, final long header) {
        return orError(INVOKER.invokeN3(MESSAGE, SENDMSG, fd, header, 0));
    }

    /** @param header the address of a {@code struct msghdr}. */
    static int receive(final int fd, final long header) {
        return orError(INVOKER.invokeN3(MESSAGE, RECVMSG, fd, header, 0));
    }

    private static int orError(final long result) {
        return (int)result >= 0 ? (int)result : -LastError.getInstance().get();
    }
}
