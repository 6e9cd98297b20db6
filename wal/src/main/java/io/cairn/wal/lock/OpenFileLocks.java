package io.cairn.wal.lock;

import com.kenai.jffi.CallContext;
import com.kenai.jffi.CallingConvention;
import com.kenai.jffi.Invoker;
import com.kenai.jffi.LastError;
import com.kenai.jffi.Library;
import com.kenai.jffi.MemoryIO;
import com.kenai.jffi.Type;
import io.cairn.wal.platform.OperatingSystem;

/**
 * Linux's open file description locks on whole files (fcntl(2), since 3.15). Such a lock belongs to one descriptor, so closing another one leaves it
 * in place. It conflicts with the POSIX locks of {@code FileChannel}, even within one process. Any thread.
 */
final class OpenFileLocks {
    /** Null where native code cannot be loaded. */
    private static final OpenFileLocks INSTANCE = OperatingSystem.CURRENT.hasLinuxInterfaces() ? load() : null;

    private static final int F_SETFD = 2;
    private static final int FD_CLOEXEC = 1;
    private static final int F_OFD_GETLK = 36;
    private static final int F_OFD_SETLK = 37;
    private static final short F_RDLCK = 0;
    private static final short F_WRLCK = 1;
    private static final short F_UNLCK = 2;
    private static final int EAGAIN = 11;
    private static final int EACCES = 13;
    /** {@code struct flock} begins with the type. Its other fields stay zero, which means the whole file. */
    private static final int FLOCK_BYTES = 32;
    private static final int FLOCK_PID_OFFSET = 24;

    /** What the kernel says about the locks of others. */
    enum State {
        FREE, LOCKED,
        /** By a POSIX lock of this process, which closing the descriptor would release. */
        LOCKED_HERE,
        /** No native code, or a kernel or file system without these locks. */
        UNSUPPORTED
    }

    private final Invoker invoker = Invoker.getInstance();
    private final MemoryIO memory = MemoryIO.getInstance();
    private final LastError lastError = LastError.getInstance();
    private final CallContext context =
        CallContext.getCallContext(Type.SINT, new Type[] {Type.SINT, Type.SINT, Type.POINTER}, CallingConvention.DEFAULT, true);
    private final long fcntl = Library.getDefault().getSymbolAddress("fcntl");

    private OpenFileLocks() {
    }

    private static OpenFileLocks load() {
        try {
            final OpenFileLocks locks = new OpenFileLocks();
            return locks.fcntl == 0 ? null : locks;
        } catch (final RuntimeException | LinkageError unavailable) {
            return null;
        }
    }

    /** @return the state before the call: if it was free, the descriptor now holds an exclusive lock. */
    static State tryLock(final int fd) {
        if (INSTANCE == null || fd < 0) {
            return State.UNSUPPORTED;
        }
        // A child that inherited the descriptor would keep the lock after this process has ended.
        INSTANCE.invoker.invokeN3(INSTANCE.context, INSTANCE.fcntl, fd, F_SETFD, FD_CLOEXEC);
        final State state = INSTANCE.call(fd, F_OFD_SETLK, F_WRLCK);
        return state == State.LOCKED && test(fd) == State.LOCKED_HERE ? State.LOCKED_HERE : state;
    }

    /** Looks for an exclusive lock, without taking one. */
    static State test(final int fd) {
        return INSTANCE == null || fd < 0 ? State.UNSUPPORTED : INSTANCE.call(fd, F_OFD_GETLK, F_RDLCK);
    }

    /** Closing is not enough: a child shares the description between its fork and its exec. */
    static void unlock(final int fd) {
        INSTANCE.call(fd, F_OFD_SETLK, F_UNLCK);
    }

    private State call(final int fd, final int command, final short type) {
        final long flock = memory.allocateMemory(FLOCK_BYTES, true);
        if (flock == 0) {
            return State.UNSUPPORTED;
        }
        try {
            memory.putShort(flock, type);
            if ((int)invoker.invokeN3(context, fcntl, fd, command, flock) != 0) {
                final int error = lastError.get();
                return error == EAGAIN || error == EACCES ? State.LOCKED : State.UNSUPPORTED;
            }
            if (command == F_OFD_SETLK || memory.getShort(flock) == F_UNLCK) {
                return State.FREE;
            }
            return memory.getInt(flock + FLOCK_PID_OFFSET) == ProcessHandle.current().pid() ? State.LOCKED_HERE : State.LOCKED;
        } finally {
            memory.freeMemory(flock);
        }
    }
}
