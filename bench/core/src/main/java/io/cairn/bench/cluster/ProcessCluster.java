package io.cairn.bench.cluster;

import io.cairn.bench.process.BackgroundLoop;
import io.cairn.engine.CairnClient;
import io.cairn.engine.CairnClientContext;
import org.agrona.CloseHelper;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * A cluster whose members are separate processes with their profile's threading. The client is in this process and is driven by the generator thread.
 *
 * <p>Owned by the generator thread. Between measurements, a background thread keeps the client's connection alive.
 */
public final class ProcessCluster implements ClusterRig {
    public static final long READY_TIMEOUT_NS = TimeUnit.SECONDS.toNanos(60);
    private static final long PARK_NS = TimeUnit.MILLISECONDS.toNanos(1);
    private static final int CLIENT_BUFFER_LENGTH = 1 << 24;

    private final MemberProcesses processes;
    private final CairnClient client;
    private final BackgroundLoop background;

    /** Connects to the members and takes ownership of them. The cluster is returned in idle mode; see {@link #pause}. */
    public ProcessCluster(final MemberProcesses processes, final CairnClientContext context) {
        this.processes = processes;
        try {
            client = CairnClient.connect(context.cluster(processes.endpoints()).invoker(true)
                .bufferLength(CLIENT_BUFFER_LENGTH).timeout(Duration.ofNanos(READY_TIMEOUT_NS)));
            background = new BackgroundLoop("client-at-rest", () -> {
                client.doWork();
                LockSupport.parkNanos(PARK_NS);
            });
            pause();
        } catch (final RuntimeException ex) {
            processes.close();
            throw ex;
        }
    }

    public MemberProcesses processes() {
        return processes;
    }

    @Override
    public CairnClient client() {
        return client;
    }

    @Override
    public void pause() {
        background.start();
    }

    @Override
    public void resume() {
        background.stop();
    }

    @Override
    public int doWork() {
        return 0;
    }

    @Override
    public void close() {
        CloseHelper.quietCloseAll(background::stop, client);
        processes.terminate();
        processes.close();
    }
}
