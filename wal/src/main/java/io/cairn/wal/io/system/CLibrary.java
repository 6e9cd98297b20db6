package io.cairn.wal.io.system;

import com.kenai.jffi.CallContext;
import com.kenai.jffi.CallingConvention;
import com.kenai.jffi.Invoker;
import com.kenai.jffi.LastError;
import com.kenai.jffi.Library;
import com.kenai.jffi.MemoryIO;
import com.kenai.jffi.Type;
import io.cairn.wal.platform.NativeStub;

import java.nio.charset.Charset;
import java.nio.file.Path;

/**
 * Calls a few functions of the 64-bit Linux C library directly through jffi. JNR's interface bindings would generate code at run time and add about
 * 150 ms to every start. The methods return the results of the C functions. Thread-safe.
 */
public final class CLibrary {
    private static final int FALLOC_FL_PUNCH_HOLE_KEEP_SIZE = 0x2 | 0x1;

    private final Invoker invoker = NativeStub.invoker();
    private final MemoryIO memory = MemoryIO.getInstance();
    private final Charset charset = Charset.forName(System.getProperty("sun.jnu.encoding", "UTF-8"));
    private final Function open = function("open", Type.SINT, Type.POINTER, Type.SINT, Type.SINT);
    private final Function close = function("close", Type.SINT, Type.SINT);
    private final Function fallocate = function("fallocate", true, Type.SINT, Type.SINT, Type.SINT, Type.SINT64, Type.SINT64);
    private final Function mmap = function("mmap", Type.POINTER, Type.POINTER, Type.UINT64, Type.SINT, Type.SINT, Type.SINT, Type.SINT64);
    private final Function munmap = function("munmap", Type.SINT, Type.POINTER, Type.UINT64);
    private final Function madvise = function("madvise", true, Type.SINT, Type.POINTER, Type.UINT64, Type.SINT);
    private final Function fadvise = function("posix_fadvise", Type.SINT, Type.SINT, Type.SINT64, Type.SINT64, Type.SINT);
    private final Function ftruncate = function("ftruncate", Type.SINT, Type.SINT, Type.SINT64);
    private final Function fcntl = function("fcntl", true, Type.SINT, Type.SINT, Type.SINT, Type.SINT);
    private final Function strerror = function("strerror", Type.POINTER, Type.SINT);

    /**
     * Looks up the C functions.
     *
     * @throws LinkageError if native code cannot be loaded or a function is missing.
     */
    CLibrary() {
    }

    private static Function function(final String name, final Type result, final Type... parameters) {
        return function(name, false, result, parameters);
    }

    private static Function function(final String name, final boolean savesErrno, final Type result, final Type... parameters) {
        final long address = Library.getDefault().getSymbolAddress(name);
        if (address == 0) {
            throw new UnsatisfiedLinkError("the C library has no " + name);
        }
        return new Function(CallContext.getCallContext(result, parameters, CallingConvention.DEFAULT, savesErrno), address);
    }

    public int open(final Path path, final int flags) {
        final byte[] name = path.toString().getBytes(charset);
        final long text = memory.allocateMemory(name.length + 1L, true);
        if (text == 0) {
            return -1;
        }
        try {
            memory.putByteArray(text, name, 0, name.length);
            return (int)invoker.invokeN3(open.context, open.address, text, flags, 0);
        } finally {
            memory.freeMemory(text);
        }
    }

    public void close(final int fd) {
        invoker.invokeN1(close.context, close.address, fd);
    }

    int fallocate(final int fd, final long lengthBytes) {
        return (int)invoker.invokeN4(fallocate.context, fallocate.address, fd, 0, 0, lengthBytes);
    }

    /** Frees the blocks of a range, and keeps the file's length. */
    public int punchHole(final int fd, final long position, final long lengthBytes) {
        return (int)invoker.invokeN4(fallocate.context, fallocate.address, fd, FALLOC_FL_PUNCH_HOLE_KEEP_SIZE, position, lengthBytes);
    }

    /** Replaces the blocks that a file shares with a reflink copy. Returns 0 on success, and otherwise the errno value. */
    int unshare(final int fd, final long lengthBytes) {
        final int unshareRange = 0x40;
        return (int)invoker.invokeN4(fallocate.context, fallocate.address, fd, unshareRange, 0, lengthBytes) == 0 ? 0 : LastError.getInstance().get();
    }

    long mmap(final long address, final long lengthBytes, final int protection, final int flags, final int fd) {
        return invoker.invokeN6(mmap.context, mmap.address, address, lengthBytes, protection, flags, fd, 0);
    }

    void munmap(final long address, final long lengthBytes) {
        invoker.invokeN2(munmap.context, munmap.address, address, lengthBytes);
    }

    /** Returns 0 on success, and otherwise the errno value. */
    int madvise(final long address, final long lengthBytes, final int advice) {
        return (int)invoker.invokeN3(madvise.context, madvise.address, address, lengthBytes, advice) == 0 ? 0 : LastError.getInstance().get();
    }

    void fadvise(final int fd, final long position, final long lengthBytes, final int advice) {
        invoker.invokeN4(fadvise.context, fadvise.address, fd, position, lengthBytes, advice);
    }

    public int ftruncate(final int fd, final long lengthBytes) {
        return (int)invoker.invokeN2(ftruncate.context, ftruncate.address, fd, lengthBytes);
    }

    /** Returns 0 on success, and otherwise the errno value. */
    public int fcntl(final int fd, final int command, final int argument) {
        return (int)invoker.invokeN3(fcntl.context, fcntl.address, fd, command, argument) == 0 ? 0 : LastError.getInstance().get();
    }

    /** Makes the calling thread, and no other, use files as this user and group. Returns false if the kernel refuses. */
    boolean setFileIdentity(final int uid, final int gid) {
        final int getDumpable = 3;
        final int setDumpable = 4;
        final Function prctl = function("prctl", Type.SINT, Type.SINT, Type.UINT64);
        synchronized (this) {
            // A change of identity turns off core dumps and some of /proc for the whole process.
            final int dumpable = (int)invoker.invokeN2(prctl.context, prctl.address, getDumpable, 0);
            final boolean isSet = setId(function("setfsgid", Type.SINT, Type.SINT), gid) && setId(function("setfsuid", Type.SINT, Type.SINT), uid);
            invoker.invokeN2(prctl.context, prctl.address, setDumpable, dumpable);
            return isSet;
        }
    }

    /** These functions report no error. They return the previous id, so a second call shows whether the first took effect. */
    private boolean setId(final Function set, final int id) {
        invoker.invokeN1(set.context, set.address, id);
        return (int)invoker.invokeN1(set.context, set.address, id) == id;
    }

    String strerror(final int error) {
        return new String(memory.getZeroTerminatedByteArray(invoker.invokeN1(strerror.context, strerror.address, error)), charset);
    }

    private record Function(CallContext context, long address) {
    }
}
