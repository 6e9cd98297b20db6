package io.cairn.bench.cluster;

import io.aeron.driver.MediaDriver;
import io.aeron.driver.ThreadingMode;
import io.cairn.engine.net.driver.DriverDirectory;
import org.agrona.CloseHelper;
import org.agrona.concurrent.AgentInvoker;

import java.nio.file.Path;

/** An Aeron media driver in invoker mode, with a private directory in shared memory. The measuring thread must drive it through {@link #invoker}. */
public final class InvokedDriver implements AutoCloseable {
    private static final int SOCKET_BUFFER_LENGTH = 2 << 20;

    private final DriverDirectory directory = DriverDirectory.temporary("benchmark", DriverDirectory.MEMBER_FREE_BYTES);
    private final MediaDriver driver;
    private final AgentInvoker invoker;

    public InvokedDriver() {
        try {
            driver = MediaDriver.launch(new MediaDriver.Context()
                .aeronDirectoryName(directory.get().toString())
                .threadingMode(ThreadingMode.INVOKER)
                .asyncExecutorEnabled(false)
                .socketRcvbufLength(SOCKET_BUFFER_LENGTH)
                .socketSndbufLength(SOCKET_BUFFER_LENGTH)
                .initialWindowLength(SOCKET_BUFFER_LENGTH)
                .warnIfDirectoryExists(false)
                .dirDeleteOnStart(true)
                .dirDeleteOnShutdown(true));
        } catch (final RuntimeException ex) {
            directory.close();
            throw ex;
        }
        invoker = driver.sharedAgentInvoker();
    }

    /** Returns the Aeron directory that clients connect to. */
    public Path directory() {
        return Path.of(driver.aeronDirectoryName());
    }

    /** Returns the invoker that runs the driver's duty cycle. Only one thread may call it at a time. */
    public AgentInvoker invoker() {
        return invoker;
    }

    @Override
    public void close() {
        CloseHelper.closeAll(driver, directory);
    }
}
