package io.cairn.engine.docs;

import io.cairn.engine.EngineContext;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.MachineClient;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.StateMachine;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.tools.ToolProvider;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Readers copy the state machines of the manual and the examples, so no request may make one throw, or keep its node from starting again. */
@Tag("full")
@Timeout(300)
final class ExampleMachinesTest {
    private static final Predicate<String> IS_MACHINE = Pattern.compile("implements (Timed)?StateMachine").asPredicate();
    private static final int[] BYTES = {0, 1, 7, 8, 127, 128, 200, 255};
    private static final int[] INTS = {0, 1, 2, 3, 4, -1, 100_000, Integer.MAX_VALUE, Integer.MIN_VALUE};
    private static final int REQUESTS_PER_LENGTH = Integer.getInteger("cairn.examples.requests", 25);
    private static final List<String> MACHINES = new ArrayList<>();

    @TempDir
    private static Path classes;
    private static URLClassLoader loader;

    @TempDir
    private Path dir;

    private record Outcome(int status, String body) {
    }

    @BeforeAll
    static void compile() throws IOException {
        for (final Page page : Page.all()) {
            if (MACHINES.addAll(page.blocks("java").stream().filter(block -> IS_MACHINE.test(block.text())).map(Snippets::typeName).toList())) {
                assertEquals(List.of(), new Snippets(page).compile(classes));
            }
        }
        try (Stream<Path> files = Files.walk(Page.root().resolve("docs/examples"))) {
            for (final String file : files.map(Path::toString).filter(name -> name.endsWith(".java")).toList()) {
                if (IS_MACHINE.test(Files.readString(Path.of(file)))) {
                    final String sources = file.substring(0, file.lastIndexOf("/com/example/") + 1);
                    assertEquals(0, ToolProvider.getSystemJavaCompiler().run(null, null, null,
                        "-proc:none", "-cp", System.getProperty("java.class.path"), "-sourcepath", sources, "-d", classes.toString(), file));
                    MACHINES.add(file.substring(sources.length(), file.lastIndexOf('.')).replace('/', '.'));
                }
            }
        }
        assertTrue(MACHINES.containsAll(List.of("Bank", "Totals", "com.example.orders.OrderBook")), MACHINES::toString);
        loader = new URLClassLoader(new URL[] {classes.toUri().toURL()}, ExampleMachinesTest.class.getClassLoader());
    }

    @AfterAll
    static void closeLoader() throws IOException {
        if (loader != null) {
            loader.close();
        }
    }

    static List<String> machines() {
        return MACHINES;
    }

    @ParameterizedTest
    @MethodSource("machines")
    void shouldAnswerAnyRequestAndStartAgain(final String machine) {
        final List<byte[]> requests = requests();
        final List<Outcome> before;
        try (StorageEngine engine = launch(machine); MachineClient client = engine.machineClient()) {
            send(client, client::commandAsync, requests);
            before = send(client, client::queryAsync, requests);
        }
        // The first start replays the log, and the second restores a snapshot.
        for (int start = 0; start < 2; start++) {
            try (StorageEngine engine = launch(machine); MachineClient client = engine.machineClient()) {
                assertEquals(before, send(client, client::queryAsync, requests));
                engine.takeSnapshot().join();
            }
        }
    }

    @Test
    void shouldReadTheBytesOfTheBankAsUnsigned() {
        try (StorageEngine engine = launch("Bank"); MachineClient client = engine.machineClient()) {
            assertEquals(ApplyStatus.USER_ERROR_FIRST, client.command(new byte[] {(byte)200, 1, 5}).status());
            assertEquals(ApplyStatus.USER_ERROR_FIRST, client.command(new byte[] {1, (byte)200, 5}).status());
            assertEquals(ApplyStatus.USER_ERROR_FIRST, client.query(new byte[] {(byte)200}).status());
            assertEquals(ApplyStatus.NOT_MATCHED, client.command(new byte[] {0, 1, (byte)200}).status(), "a negative amount takes the payee's money");
        }
    }

    /** A ratio of 0 disables the snapshot at close. */
    private StorageEngine launch(final String machine) {
        return StorageEngine.launch(new EngineContext().dataDirectory(dir).profile("small").set("durability", "os").set("snapshot.trigger.ratio", "0")
            .stateMachine("example", () -> assertDoesNotThrow(() -> (StateMachine)loader.loadClass(machine).getConstructor().newInstance())));
    }

    private static List<Outcome> send(
        final MachineClient client, final Function<byte[], CompletableFuture<MachineClient.Answer>> method, final List<byte[]> requests) {
        final List<Outcome> outcomes = new ArrayList<>();
        for (final CompletableFuture<MachineClient.Answer> future : requests.stream().map(method).toList()) {
            try {
                final MachineClient.Answer answer = client.await(future);
                outcomes.add(new Outcome(answer.status(), HexFormat.of().formatHex(answer.body())));
            } catch (final KeyValueException ex) {
                assertEquals(ApplyStatus.MALFORMED, ex.status(), () -> HexFormat.of().formatHex(requests.get(outcomes.size())) + ": " + ex);
                outcomes.add(new Outcome(ex.status(), ""));
            }
        }
        assertTrue(outcomes.stream().anyMatch(outcome -> outcome.status() == ApplyStatus.OK), "no request was accepted");
        assertTrue(outcomes.stream().anyMatch(outcome -> outcome.status() < 0), "no request was refused");
        return outcomes;
    }

    /** Requests of every short length, made of extreme bytes and ints, and some that are longer than a key may be. */
    private static List<byte[]> requests() {
        final SplittableRandom random = new SplittableRandom(1);
        final List<byte[]> requests = new ArrayList<>();
        for (int length = 1; length <= 32; length++) {
            for (int i = 0; i < REQUESTS_PER_LENGTH; i++) {
                final ByteBuffer request = ByteBuffer.allocate(length).order(ByteOrder.LITTLE_ENDIAN);
                while (request.remaining() >= Integer.BYTES) {
                    request.putInt(INTS[random.nextInt(INTS.length)]);
                }
                while (request.hasRemaining()) {
                    request.put((byte)BYTES[random.nextInt(BYTES.length)]);
                }
                requests.add(request.array());
            }
        }
        for (final int length : new int[] {0, 64, 65, 72, 73, 70_000}) {
            final byte[] request = new byte[length];
            Arrays.fill(request, (byte)-1);
            requests.add(request);
        }
        return requests;
    }
}
