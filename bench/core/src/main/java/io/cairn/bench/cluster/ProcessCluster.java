package io.cairn.bench.cluster;

import io.cairn.bench.embedded.EngineSettings;
import io.cairn.bench.process.BackgroundLoop;
import io.cairn.engine.CairnClient;
import io.cairn.engine.CairnClientContext;
import io.cairn.engine.cli.options.TlsOptions;
import io.cairn.engine.client.SharedSecret;
import org.agrona.CloseHelper;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * A cluster whose members are separate processes with their profile's threading. The client is in this process and is driven by the generator thread.
 *
 * <p>Owned by the generator thread. Between measurements, a background thread keeps the client's connection alive.
 */
public final class ProcessCluster implements ClusterRig {
    private static final long READY_TIMEOUT_NS = TimeUnit.SECONDS.toNanos(60);
    private static final long PARK_NS = TimeUnit.MILLISECONDS.toNanos(1);
    private static final int CLIENT_BUFFER_LENGTH = 1 << 24;

    private final MemberProcesses processes;
    private final CairnClient client;
    private final BackgroundLoop background;

    /**
     * Starts the members, waits until they accept clients, and connects. The cluster is returned in idle mode; see {@link #pause}.
     *
     * @param directory parent of the members' data directories.
     * @param secretFile the file with the cluster secret, or null for no authentication.
     */
    public ProcessCluster(
        final Path directory, final EngineSettings settings, final int members, final int inFlightMax, final Path secretFile, final TlsOptions tls) {
        this(directory, settings.nodeArguments(), MemberProcess.NODE_FLAGS, members, new CairnClientContext().inFlightMax(inFlightMax), secretFile,
            tls);
    }

    /** The same with any arguments of {@code cairn node}, flags of its JVM, and further settings of the client. */
    public ProcessCluster(
        final Path directory, final List<String> nodeArguments, final List<String> jvmFlags, final int members, final CairnClientContext context,
        final Path secretFile, final TlsOptions tls) {
        final List<String> arguments = new ArrayList<>(nodeArguments);
        arguments.addAll(tls.arguments());
        if (secretFile != null) {
            arguments.addAll(List.of("--secret-file", secretFile.toString()));
        }
        processes = new MemberProcesses(members, directory, arguments, jvmFlags, READY_TIMEOUT_NS);
        try {
            client = CairnClient.connect(tls.apply(context).cluster(processes.endpoints()).invoker(true)
                .authenticator(secretFile == null ? null : SharedSecret.ofFile(secretFile))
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
        for (final MemberProcess member : processes.members()) {
            if (member.isAlive()) {
                member.terminate();
            }
        }
        processes.close();
    }
}
