package io.cairn.engine.node.backup.write;

import io.cairn.engine.node.backup.LogPoint;
import io.cairn.engine.node.backup.LogSource;
import io.cairn.engine.node.backup.SourceId;
import io.cairn.engine.node.backup.source.DirectorySource;
import io.cairn.engine.node.backup.source.MemberSnapshots;
import io.cairn.engine.node.backup.source.NodeSource;
import io.cairn.engine.node.backup.source.SegmentLogSource;
import io.cairn.engine.node.backup.source.UnreadableTailException;
import io.cairn.engine.storage.BootstrapFile;
import io.cairn.engine.storage.History;
import io.cairn.engine.versions.Version;
import io.cairn.snapshot.catalog.ReadPace;
import io.cairn.wal.io.StorageIo;
import org.agrona.CloseHelper;
import org.agrona.DirectBuffer;

import java.nio.file.Path;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;

/**
 * The growing log that a {@link LogFollower} reads. It pins nothing, so the node compacts its log whatever the follower does. It connects on demand,
 * also after {@link #close}. Not thread-safe.
 */
public abstract class CommittedLog implements LogSource, AutoCloseable {
    private static final long CONFIRM_NS = TimeUnit.SECONDS.toNanos(2);

    /**
     * Returns an index that is committed and covers every write acknowledged before this call, or −1 if the log is known not to continue
     * {@code position}. Only entries up to that index may be read.
     */
    public abstract long confirm(LogPoint position);

    /** Returns the id of the history that the last {@link #confirm} or read has met, or 0 if the source does not tell. */
    long historyId() {
        return 0;
    }

    /** Returns the {@link SourceId}. */
    long sourceId() {
        return SourceId.UNKNOWN;
    }

    /** Returns why acknowledged entries may have followed the index of the last {@link #confirm}, or null if none have. */
    String doubt() {
        return null;
    }

    @Override
    public abstract void close();

    /** Returns the log of a node in this process. {@code pause} is called while it waits. */
    public static CommittedLog ofNode(final NodeSource node, final Runnable pause) {
        final SegmentLogSource log = node.openLog();
        return new CommittedLog() {
            @Override
            public long confirm(final LogPoint position) {
                // The reader may have buffered entries that were not committed then, and have been replaced since.
                log.close();
                node.checkRunning();
                return node.awaitCurrent(false, CONFIRM_NS, pause);
            }

            @Override
            long sourceId() {
                return SourceId.ofDirectory(node.settings().storageIo(), node.settings().dataDirectory());
            }

            @Override
            long historyId() {
                return node.historyId();
            }

            @Override
            public DirectBuffer read(final long fromIndex, final long toIndex) {
                return log.read(fromIndex, toIndex);
            }

            @Override
            public void close() {
                log.close();
            }
        };
    }

    /** Returns the log of a cluster, read from any member that a quorum confirms to be up to date. */
    public static CommittedLog ofCluster(final Version.Source members) {
        return ofCluster(members, SourceId.UNKNOWN);
    }

    /** @param sourceId the cluster's {@link SourceId}. */
    public static CommittedLog ofCluster(final Version.Source members, final long sourceId) {
        return new CommittedLog() {
            private MemberSnapshots member;
            private long historyId;

            @Override
            public long confirm(final LogPoint position) {
                final OptionalLong index = member == null ? OptionalLong.empty() : member.confirm();
                if (index.isPresent()) {
                    return index.getAsLong();
                }
                // Opening a session confirms too. That finds another member.
                close();
                final Version session = members.open(0);
                session.failFast();
                member = new MemberSnapshots(session);
                historyId = member.historyId();
                final boolean isForked = member.index() == position.index() && Continuity.match(this, position) == Continuity.Match.DIFFERENT;
                return isForked ? -1 : member.index();
            }

            @Override
            long sourceId() {
                return sourceId;
            }

            @Override
            long historyId() {
                return historyId;
            }

            @Override
            public DirectBuffer read(final long fromIndex, final long toIndex) {
                return member.readLog(fromIndex, toIndex);
            }

            @Override
            public void close() {
                CloseHelper.quietClose(member);
                member = null;
            }
        };
    }

    private static void checkSingleNode(final StorageIo io, final Path dir) {
        if (io.exists(dir.resolve(BootstrapFile.FILE_NAME))) {
            throw new LogFollower.EndedException(dir + ": belongs to a cluster member, whose files do not tell what is committed; follow the " +
                "cluster with --cluster");
        }
    }

    /** Returns the log in the data directory of a single node, which commits every entry that its files have. */
    public static CommittedLog ofDirectory(final StorageIo io, final Path dir) {
        return ofDirectory(io, dir, null);
    }

    /** @param wal the node's {@code wal.dir}, or null. */
    public static CommittedLog ofDirectory(final StorageIo io, final Path dir, final Path wal) {
        checkSingleNode(io, dir);
        return new CommittedLog() {
            private DirectorySource files;
            private String doubt;

            @Override
            public long confirm(final LogPoint position) {
                checkSingleNode(io, dir);
                final DirectorySource present = new DirectorySource(io, dir, wal);
                if (files != null && files.logDirectory().equals(present.logDirectory())) {
                    files.log().close();
                    final long appendedIndex = files.log().appendedIndex();
                    if (appendedIndex >= position.index()) {
                        return appendedIndex;
                    }
                }
                close();
                files = present;
                try {
                    final SegmentLogSource.Tail tail = files.log().tail(position, ReadPace.NONE, false);
                    doubt = tail.isComplete() ? null : String.join("; ", tail.warnings());
                    return tail.end().index();
                } catch (final UnreadableTailException ex) {
                    return -1;
                }
            }

            @Override
            String doubt() {
                return doubt;
            }

            @Override
            long sourceId() {
                return SourceId.ofDirectory(io, dir);
            }

            @Override
            long historyId() {
                return History.recordedIn(io, dir);
            }

            @Override
            public DirectBuffer read(final long fromIndex, final long toIndex) {
                return files.log().read(fromIndex, toIndex);
            }

            @Override
            public void close() {
                CloseHelper.quietClose(files);
                files = null;
            }
        };
    }
}
