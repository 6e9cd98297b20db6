package io.cairn.engine.net.driver;

import io.aeron.Aeron;
import io.aeron.AeronCounters;
import io.aeron.CommonContext;
import io.aeron.Publication;
import io.aeron.Subscription;
import io.aeron.driver.Configuration;
import io.aeron.driver.MediaDriver;
import io.aeron.driver.ThreadingMode;
import io.cairn.engine.client.EngineException;
import io.cairn.engine.config.DriverMode;
import io.cairn.engine.config.IdleKind;
import io.cairn.engine.net.auth.AdmissionControl;
import org.agrona.CloseHelper;
import org.agrona.IoUtil;
import org.agrona.concurrent.UnsafeBuffer;
import org.agrona.concurrent.status.CountersReader;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import java.io.IOException;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Real drivers and clients that come to their end while whoever uses them lives on. The network's own clock is the test's. */
@Timeout(120)
final class AeronNetworkTest {
    private static final long STEP_NS = TimeUnit.MILLISECONDS.toNanos(10);
    private static final long PATIENCE_NS = TimeUnit.SECONDS.toNanos(60);
    private static final String CHANNEL = "aeron:ipc?term-length=64k";

    @TempDir
    Path dir;

    private final List<Throwable> errors = new CopyOnWriteArrayList<>();
    private long nowNs = 1;
    private int launches;
    private AeronNetwork network;

    @AfterEach
    void close() {
        CloseHelper.close(network);
    }

    private Path newDirectory() {
        return dir.resolve("aeron-" + launches++);
    }

    private Aeron launch(final DriverMode mode, final Supplier<Path> place) {
        network = new AeronNetwork(mode, IdleKind.BACKOFF, place, AdmissionControl.ofClient(null), errors::add, () -> nowNs);
        network.start();
        return network.current();
    }

    private void invoke() {
        nowNs += STEP_NS;
        network.invoke(1);
    }

    private Aeron awaitAnother(final Aeron before) {
        final long startNs = System.nanoTime();
        while (network.current() == null || before == network.current()) {
            assertTrue(System.nanoTime() - startNs < PATIENCE_NS, "nothing was built anew");
            invoke();
        }
        return network.current();
    }

    /** Returns the numbers, flags and texts in a context, by name. */
    private static Map<String, String> settings(final CommonContext context) throws IllegalAccessException {
        final Map<String, String> settings = new TreeMap<>();
        for (Class<?> type = context.getClass(); type != null; type = type.getSuperclass()) {
            for (final Field field : type.getDeclaredFields()) {
                final Class<?> kind = field.getType();
                if (!Modifier.isStatic(field.getModifiers()) && (kind.isPrimitive() || kind.isEnum() || kind == String.class || kind == Long.class)) {
                    field.setAccessible(true);
                    settings.put(field.getName(), String.valueOf(field.get(context)));
                }
            }
        }
        return settings;
    }

    private List<Map<String, String>> settingsOfANewNetwork() throws ReflectiveOperationException {
        final Aeron client = launch(DriverMode.INVOKER, () -> dir.resolve("aeron"));
        final Field driver = AeronNetwork.class.getDeclaredField("driver");
        driver.setAccessible(true);
        final List<Map<String, String>> settings = List.of(settings(client.context()), settings(((MediaDriver)driver.get(network)).context()));
        network.close();
        network = null;
        return settings;
    }

    @Test
    void shouldUseAeronsOwnDefaults() throws IllegalAccessException {
        assertEquals(settings(new MediaDriver.Context()), settings(AeronDefaults.driver()));
        assertEquals(settings(new Aeron.Context()), settings(AeronDefaults.client()));
    }

    /** Sets every property that Aeron names, so that one that a later version adds is noticed. */
    @Test
    void shouldIgnoreTheApplicationsProperties() throws ReflectiveOperationException {
        final List<Map<String, String>> expected = settingsOfANewNetwork();
        final List<String> names = new ArrayList<>();
        for (final Class<?> type : List.of(Configuration.class, Aeron.Configuration.class, CommonContext.class)) {
            for (final Field field : type.getFields()) {
                if (field.getName().endsWith("_PROP_NAME")) {
                    names.add((String)field.get(null));
                }
            }
        }
        assertFalse(names.isEmpty());
        final Properties before = System.getProperties();
        try {
            // A number also turns off every flag that is on by default. The second round turns on the others.
            for (final boolean areFlagsOn : new boolean[] {false, true}) {
                System.setProperties((Properties)before.clone());
                names.forEach(name -> System.setProperty(name, areFlagsOn && isFlag(name) ? "true" : "33"));
                System.setProperty(Configuration.GROUP_RECEIVER_CONSIDERATION_PROP_NAME, "true");
                final List<Map<String, String>> actual = settingsOfANewNetwork();
                for (int i = 0; i < expected.size(); i++) {
                    final Map<String, String> found = actual.get(i);
                    expected.get(i).forEach((name, value) -> assertEquals(value, found.get(name), name));
                }
            }
        } finally {
            System.setProperties(before);
        }
    }

    private static boolean isFlag(final String name) {
        return name.matches(".*(print|windows|experimental|spies|touch|warn\\.if|delete|enabled).*");
    }

    @ParameterizedTest
    @EnumSource(value = DriverMode.class, names = {"INVOKER", "SHARED", "DEDICATED"})
    @Tag("full")
    void shouldBuildAnotherOneWhenTheClientEnded(final DriverMode mode) {
        final Aeron first = launch(mode, this::newDirectory);
        first.close();
        invoke();
        assertNull(network.current(), "links are to be let go before anything is unmapped");
        awaitAnother(first);
        assertNotNull(network.subscribe(CHANNEL, 7));
        assertEquals(2, launches);
    }

    @ParameterizedTest
    @EnumSource(value = DriverMode.class, names = {"INVOKER", "SHARED"})
    void shouldBuildAnotherOneWhenTheFilesWereRemoved(final DriverMode mode) {
        final Aeron first = launch(mode, this::newDirectory);
        IoUtil.delete(dir.resolve("aeron-0").toFile(), false);
        awaitAnother(first);
        assertTrue(Files.exists(dir.resolve("aeron-1").resolve("cnc.dat")));
        assertNotNull(network.subscribe(CHANNEL, 7));
        assertTrue(errors.get(0).getMessage().contains("its files in " + dir.resolve("aeron-0") + " were removed"), errors.get(0).getMessage());
    }

    @Test
    void shouldSendManyDatagramsInOneTurn() {
        final Aeron aeron = launch(DriverMode.INVOKER, this::newDirectory);
        final Subscription subscription = network.subscribe("aeron:udp?endpoint=127.0.0.1:0", 7);
        invokeUntil(() -> subscription.resolvedEndpoint() != null);
        final Publication publication = aeron.addPublication("aeron:udp?term-length=256k|mtu=1216|endpoint=" + subscription.resolvedEndpoint(), 7);
        invokeUntil(() -> publication.offer(new UnsafeBuffer(new byte[24_000])) > 0);

        network.invoke(1);

        final CountersReader counters = aeron.countersReader();
        final int sent = counters.findByTypeIdAndRegistrationId(AeronCounters.DRIVER_SENDER_POSITION_TYPE_ID, publication.registrationId());
        assertEquals(publication.position(), counters.getCounterValue(sent));
    }

    private void invokeUntil(final BooleanSupplier condition) {
        final long startNs = System.nanoTime();
        while (!condition.getAsBoolean()) {
            assertTrue(System.nanoTime() - startNs < PATIENCE_NS, "the driver made no progress");
            network.invoke(1);
        }
    }

    @Test
    @Tag("full")
    void shouldConnectAgainWhenItStoodStillForTooLong() {
        final Path directory = dir.resolve("outside");
        try (MediaDriver driver = MediaDriver.launch(new MediaDriver.Context()
            .aeronDirectoryName(directory.toString())
            .threadingMode(ThreadingMode.SHARED)
            .asyncExecutorEnabled(false)
            .clientLivenessTimeoutNs(TimeUnit.SECONDS.toNanos(1))
            .timerIntervalNs(TimeUnit.MILLISECONDS.toNanos(100))
            .dirDeleteOnShutdown(true))) {
            final Aeron first = launch(DriverMode.EXTERNAL, () -> directory);
            invoke();
            final long startNs = System.nanoTime();
            while (System.nanoTime() - startNs < driver.context().clientLivenessTimeoutNs() * 5 / 4) {
                LockSupport.parkNanos(STEP_NS);
            }
            awaitAnother(first);
            assertNotNull(network.subscribe(CHANNEL, 7));
            CloseHelper.close(network);
        }
    }

    @Test
    void shouldOutliveAnInterruptOfTheThreadThatRunsIt() {
        final Aeron first = launch(DriverMode.INVOKER, this::newDirectory);
        Thread.currentThread().interrupt();
        for (int i = 0; i < 100; i++) {
            invoke();
        }
        final boolean isListening = network.subscribe(CHANNEL, 7) != null;
        assertTrue(Thread.interrupted(), "the interrupt is the application's");
        assertTrue(isListening);
        invoke();
        assertSame(first, network.current());
        assertTrue(errors.isEmpty(), errors.toString());
    }

    @Test
    void shouldSayWhyWhenNothingCanBeBuiltAnyMore() throws IOException {
        final Path file = Files.createFile(dir.resolve("file"));
        final Aeron first = launch(DriverMode.INVOKER, () -> launches == 0 ? newDirectory() : file.resolve("aeron-" + launches++));
        first.close();
        final EngineException end = assertThrows(EngineException.class, () -> awaitAnother(first));
        assertEquals(17, launches);
        assertTrue(end.getMessage().startsWith("the network could not be built anew in 16 tries: ") && end.getMessage().contains(file.toString()),
            end.getMessage());
        assertDoesNotThrow(this::invoke, "who goes on all the same begins anew");
    }

    @Test
    void shouldNotDeleteOtherFilesInTheDirectoryOfTheDriver() throws IOException {
        final Path notes = Files.writeString(dir.resolve("notes.txt"), "mine");
        assertTrue(assertThrows(EngineException.class, () -> launch(DriverMode.INVOKER, () -> dir)).getMessage().contains("holds notes.txt"));
        assertEquals("mine", Files.readString(notes));
    }
}
