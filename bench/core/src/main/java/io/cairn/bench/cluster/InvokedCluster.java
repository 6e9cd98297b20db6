package io.cairn.bench.cluster;

import io.cairn.bench.embedded.EngineSettings;
import io.cairn.bench.process.BackgroundLoop;
import io.cairn.bench.process.Threads;
import io.cairn.engine.CairnClient;
import io.cairn.engine.CairnClientContext;
import io.cairn.engine.ClusterContext;
import io.cairn.engine.EngineContext;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.cli.options.TlsOptions;
import io.cairn.engine.client.SharedSecret;
import io.cairn.engine.config.ConfigKeys;
import org.agrona.CloseHelper;
import org.agrona.concurrent.BusySpinIdleStrategy;
import org.agrona.concurrent.IdleStrategy;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;

/**
 * A cluster in this process whose members and shared media driver all run in invoker mode. They are driven either by the generator thread, so that
 * one core suffices, or by a second thread. Members and client communicate over shared memory or loopback UDP.
 *
 * <p>Owned by the generator thread. A background thread drives the members during startup and between measurements.
 */
public final class InvokedCluster implements ClusterRig {
    private static final long TIMEOUT_NS = TimeUnit.SECONDS.toNanos(60);
    private static final long PARK_NS = 300_000;
    /**
     * Driver duty cycles per round over UDP. One cycle reads one datagram per socket, but the leader's socket receives one from each follower, so a
     * single cycle would let a backlog build up.
     */
    private static final int DRIVER_CYCLES = 2;
    private static final int CLIENT_BUFFER_LENGTH = 1 << 24;

    private final boolean isSharedMemory;
    private final boolean isSecondThread;
    private final MemberAddresses addresses;
    private final InvokedDriver driver;
    private final SharedSecret secret;
    private final TlsOptions tls;
    private final List<StorageEngine> engines = new ArrayList<>();
    private final BackgroundLoop background = new BackgroundLoop("members", this::runInBackground);
    private StorageEngine[] invokedEngines = {};
    private CairnClient client;
    private int nextFollower;
    private volatile boolean isPaused;

    /**
     * Starts the members, waits for a leader and connects a client. The cluster is returned in idle mode; see {@link #pause}.
     *
     * @param directory parent of the members' data directories.
     * @param settings the settings of every member. The threading mode is always overridden with invoker.
     * @param isSharedMemory true for Aeron IPC, false for UDP.
     * @param isSecondThread true to drive all members from one separate thread instead of the generator thread.
     * @param secretFile the file with the cluster secret, or null for no authentication.
     */
    public InvokedCluster(
        final Path directory,
        final EngineSettings settings,
        final int members,
        final boolean isSharedMemory,
        final boolean isSecondThread,
        final int inFlightMax,
        final int mtuLength,
        final Path secretFile,
        final TlsOptions tls) {
        this.tls = tls;
        this.isSharedMemory = isSharedMemory;
        this.isSecondThread = isSecondThread;
        secret = secretFile == null ? null : SharedSecret.ofFile(secretFile);
        addresses = isSharedMemory ? MemberAddresses.startingAt(1, members) : MemberAddresses.findFree(members);
        driver = new InvokedDriver();
        try {
            for (int id = 0; id < members; id++) {
                pause();
                final StorageEngine engine = StorageEngine.launch(context(directory, settings, id));
                background.stop();
                engines.add(engine);
                invokedEngines = engines.toArray(new StorageEngine[0]);
            }
            pause();
            awaitLeader();
            client = CairnClient.connect(clientContext(inFlightMax, mtuLength));
        } catch (final RuntimeException ex) {
            CloseHelper.quietClose(this);
            throw ex;
        }
    }

    private EngineContext context(final Path directory, final EngineSettings settings, final int id) {
        final ClusterContext cluster = tls.apply(new ClusterContext()).authenticator(secret);
        return addresses.context(
            id, directory, settings, isSharedMemory ? cluster.sharedMemory(driver.directory()) : cluster.aeronDirectory(driver.directory()))
            .set(ConfigKeys.THREADING_MODE, "invoker").set(ConfigKeys.CLUSTER_DRIVER, "external");
    }

    private CairnClientContext clientContext(final int inFlightMax, final int mtuLength) {
        // The collection before each phase also stops the members, which the client must not take for their failure.
        final CairnClientContext context = tls.apply(new CairnClientContext()).invoker(true).authenticator(secret)
            .inFlightMax(inFlightMax).bufferLength(CLIENT_BUFFER_LENGTH).livenessTimeout(Duration.ofNanos(TIMEOUT_NS));
        return isSharedMemory ? context.sharedMemory(driver.directory(), IntStream.range(0, engines.size()).toArray()) :
            context.cluster(addresses.endpoints()).aeronDirectory(driver.directory()).mtu(mtuLength);
    }

    private void awaitLeader() {
        if (!Threads.await(TIMEOUT_NS, PARK_NS, () -> {
            background.checkFailure();
            return engines.stream().anyMatch(StorageEngine::isLeader);
        })) {
            throw new IllegalStateException("the members found no leader within " + TimeUnit.NANOSECONDS.toSeconds(TIMEOUT_NS) + " s");
        }
    }

    @Override
    public CairnClient client() {
        return client;
    }

    @Override
    public void pause() {
        isPaused = true;
        background.start();
    }

    @Override
    public void resume() {
        if (isSecondThread) {
            isPaused = false;
            background.start();
        } else {
            background.stop();
        }
    }

    private void runInBackground() {
        if (driveMembers() != 0) {
            return;
        }
        if (isPaused) {
            LockSupport.parkNanos(PARK_NS);
        } else {
            Thread.onSpinWait();
        }
    }

    /**
     * Runs the leader and then just enough followers for a majority, rotating through the followers. A command thus commits within two rounds. Over
     * UDP, the driver runs in between to deliver the leader's messages.
     */
    private int driveMembers() {
        int work = runDriver(isSharedMemory ? 1 : DRIVER_CYCLES);
        final int count = invokedEngines.length;
        if (count == 0) {
            return work;
        }
        final int leader = leaderIndex();
        work += invokedEngines[leader].doWork();
        if (!isSharedMemory && count > 1) {
            work += runDriver(1);
        }
        for (int i = 0; i < count / 2; i++) {
            nextFollower = nextFollower + 1 < count - 1 ? nextFollower + 1 : 0;
            work += invokedEngines[nextFollower < leader ? nextFollower : nextFollower + 1].doWork();
        }
        return work;
    }

    private int leaderIndex() {
        for (int i = 0; i < invokedEngines.length; i++) {
            if (invokedEngines[i].isLeader()) {
                return i;
            }
        }
        return 0;
    }

    private int runDriver(final int turns) {
        int work = 0;
        for (int i = 0, turn = 1; i < turns && turn > 0; i++) {
            turn = driver.invoker().invoke();
            work += turn;
        }
        return work;
    }

    @Override
    public int doWork() {
        background.checkFailure();
        return background.isRunning() ? 0 : driveMembers();
    }

    /** Busy-spins, because the members have no threads of their own that need this core. */
    @Override
    public IdleStrategy generatorIdle() {
        return BusySpinIdleStrategy.INSTANCE;
    }

    @Override
    public void close() {
        // Close the client first, while the members and the driver can still process its disconnect.
        CloseHelper.quietClose(client);
        try {
            background.stop();
        } finally {
            CloseHelper.closeAll(engines);
            driver.close();
        }
    }
}
