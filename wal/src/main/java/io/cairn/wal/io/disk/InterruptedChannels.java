package io.cairn.wal.io.disk;

import io.cairn.wal.io.system.Fallbacks;
import io.cairn.wal.io.system.JdkFields;
import org.agrona.UnsafeApi;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.OpenOption;
import java.nio.file.Path;

/**
 * Keeps file channels open when a thread that uses them is interrupted. By default the JDK closes the channel for all threads, and an fsync in
 * progress would count as failed. That matters because the log is also written on application threads, which applications may interrupt.
 *
 * <p>The JDK has an internal flag for this, which it sets for {@code Files.newInputStream}. This class sets it on channels that Cairn has just
 * opened.
 */
public final class InterruptedChannels {
    private InterruptedChannels() {
    }

    /** Opens a channel that an interrupt does not close. */
    public static FileChannel open(final Path path, final OpenOption... options) throws IOException {
        return makeUninterruptible(FileChannel.open(path, options));
    }

    /** Makes a newly opened channel uninterruptible and returns it. */
    public static FileChannel makeUninterruptible(final FileChannel channel) {
        final long offset = JdkFields.offset(channel.getClass(), "uninterruptible", boolean.class);
        if (offset == JdkFields.MISSING) {
            Fallbacks.report(
                "interruptible-files",
                "an interrupt closes a " + channel.getClass().getName() + ", so interrupting a caller can stop the engine;" +
                    " set threading.mode=shared, or use JDK 17 to 25");
        } else {
            UnsafeApi.putBooleanVolatile(channel, offset, true);
        }
        return channel;
    }
}
