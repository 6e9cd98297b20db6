package io.cairn.bench.peers.log;

import io.aeron.Aeron;
import io.aeron.ExclusivePublication;
import io.aeron.archive.Archive;
import io.aeron.archive.ArchiveThreadingMode;
import io.aeron.archive.client.AeronArchive;
import io.aeron.archive.status.RecordingPos;
import io.cairn.bench.cluster.InvokedDriver;
import io.cairn.bench.peers.LibraryVersion;
import org.agrona.CloseHelper;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.AgentInvoker;
import org.agrona.concurrent.status.CountersReader;

import java.nio.file.Path;
import java.util.concurrent.TimeUnit;

/**
 * Aeron Archive as a log, recording an IPC publication. An append is complete when the recording position has passed the record. The publishing
 * thread also runs the driver, archive and client, which is fastest on few cores because no thread has to be woken.
 */
final class ArchiveLog implements RecordLog {
    private static final String CHANNEL = "aeron:ipc?term-length=16m";
    private static final int STREAM = 1001;
    private static final long TIMEOUT_NS = TimeUnit.SECONDS.toNanos(30);

    private InvokedDriver driver;
    private Archive archive;
    private AeronArchive client;
    private AgentInvoker invoker;
    private ExclusivePublication publication;
    private CountersReader counters;
    private int recordedCounter;
    private long published;

    @Override
    public String configuration() {
        return "Aeron Archive " + LibraryVersion.fromJarName(Archive.class)
            + ", recorded publication over ipc, driver, archive and client invoked by one "
            + "thread, forced: fileSyncLevel=1";
    }

    @Override
    public void open(final Path directory, final boolean isSynced) {
        final int syncLevel = isSynced ? 1 : 0;
        driver = new InvokedDriver();
        final String driverDirectory = driver.directory().toString();
        archive = Archive.launch(new Archive.Context()
            .aeronDirectoryName(driverDirectory)
            .archiveDir(directory.toFile())
            .threadingMode(ArchiveThreadingMode.INVOKER)
            .mediaDriverAgentInvoker(driver.invoker())
            .controlChannelEnabled(false)
            .archiveClientContext(new AeronArchive.Context().controlResponseChannel("aeron:ipc"))
            .recordingEventsEnabled(false)
            .replicationChannel("aeron:udp?endpoint=localhost:0")
            .fileSyncLevel(syncLevel)
            .catalogFileSyncLevel(syncLevel));
        invoker = archive.invoker();
        client = AeronArchive.connect(new AeronArchive.Context()
            .aeron(Aeron.connect(new Aeron.Context()
                .aeronDirectoryName(driverDirectory)
                .useConductorAgentInvoker(true)
                .driverAgentInvoker(driver.invoker())))
            .ownsAeronClient(true)
            .agentInvoker(invoker)
            .controlRequestChannel("aeron:ipc")
            .controlRequestStreamId(archive.context().localControlStreamId())
            .controlResponseChannel("aeron:ipc"));
        publication = client.addRecordedExclusivePublication(CHANNEL, STREAM);
        counters = client.context().aeron().countersReader();
        final long deadlineNs = System.nanoTime() + TIMEOUT_NS;
        do {
            doWork(deadlineNs);
            recordedCounter = RecordingPos.findCounterIdBySession(counters, publication.sessionId(), client.archiveId());
        } while (recordedCounter == CountersReader.NULL_COUNTER_ID);
    }

    /** Runs one duty cycle of the client conductor, the archive and the media driver. Throws if the deadline has passed. */
    private void doWork(final long deadlineNs) {
        client.context().aeron().conductorAgentInvoker().invoke();
        invoker.invoke();
        if (System.nanoTime() - deadlineNs > 0) {
            throw new IllegalStateException("the archive has recorded nothing for " + TimeUnit.NANOSECONDS.toSeconds(TIMEOUT_NS) + " s");
        }
    }

    @Override
    public void append(final DirectBuffer record) {
        publish(record);
        drain();
    }

    private void publish(final DirectBuffer record) {
        long position = publication.offer(record, 0, record.capacity());
        if (position < 0) {
            final long deadlineNs = System.nanoTime() + TIMEOUT_NS;
            while (position < 0) {
                doWork(deadlineNs);
                position = publication.offer(record, 0, record.capacity());
            }
        }
        published = position;
    }

    @Override
    public void appendGroup(final DirectBuffer record, final int records) {
        for (int i = 0; i < records; i++) {
            publish(record);
        }
    }

    @Override
    public void drain() {
        invoker.invoke();
        if (counters.getCounterValue(recordedCounter) < published) {
            final long deadlineNs = System.nanoTime() + TIMEOUT_NS;
            while (counters.getCounterValue(recordedCounter) < published) {
                doWork(deadlineNs);
            }
        }
    }

    @Override
    public void close() {
        CloseHelper.closeAll(publication, client, archive, driver);
        publication = null;
        client = null;
        archive = null;
        driver = null;
    }
}
