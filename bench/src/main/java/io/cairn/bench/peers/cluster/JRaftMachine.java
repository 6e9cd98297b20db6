package io.cairn.bench.peers.cluster;

import com.alipay.sofa.jraft.Closure;
import com.alipay.sofa.jraft.Iterator;
import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.core.StateMachineAdapter;
import com.alipay.sofa.jraft.error.RaftError;
import com.alipay.sofa.jraft.storage.snapshot.SnapshotWriter;
import io.cairn.bench.process.Threads;
import org.agrona.concurrent.UnsafeBuffer;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/** The key-value state machine for SOFAJRaft. Owned by the node's apply thread. */
final class JRaftMachine extends StateMachineAdapter {
    private static final String FILE = "state";

    private final KeyValueState state;
    private final UnsafeBuffer command = new UnsafeBuffer(0, 0);

    JRaftMachine(final KeyValueState state) {
        this.state = state;
    }

    @Override
    public void onApply(final Iterator entries) {
        while (entries.hasNext()) {
            command.wrap(entries.getData());
            state.put(command, Commands.KEY_OFFSET);
            final Closure done = entries.done();
            if (done != null) {
                done.run(Status.OK());
            }
            entries.next();
        }
    }

    /** Writes a copy-on-write snapshot on a separate thread, because SOFAJRaft calls this method on the apply thread. */
    @Override
    public void onSnapshotSave(final SnapshotWriter writer, final Closure done) {
        final FrozenEntries image = state.freeze();
        Threads.startDaemon("jraft-snapshot", () -> done.run(save(writer, image)));
    }

    private static Status save(final SnapshotWriter writer, final FrozenEntries image) {
        try (FileChannel channel = FileChannel.open(
            Path.of(writer.getPath(), FILE), StandardOpenOption.CREATE, StandardOpenOption.TRUNCATE_EXISTING, StandardOpenOption.WRITE)) {
            image.writeTo(channel);
            channel.force(true);
            return writer.addFile(FILE) ? Status.OK() : new Status(RaftError.EIO, "%s cannot be listed", FILE);
        } catch (final IOException ex) {
            return new Status(RaftError.EIO, "%s cannot be written: %s", FILE, ex.getMessage());
        }
    }
}
