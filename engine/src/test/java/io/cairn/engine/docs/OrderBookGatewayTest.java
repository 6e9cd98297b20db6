package io.cairn.engine.docs;

import io.cairn.engine.CairnClient;
import io.cairn.engine.CairnClientContext;
import io.cairn.engine.EventStream;
import io.cairn.engine.admin.AdminRequest;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.MachineClient;
import io.cairn.fsm.ApplyStatus;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.LongBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

import static java.nio.ByteOrder.LITTLE_ENDIAN;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

/** Three member processes trade while the leader and the gateway are killed, as often as the property {@code cairn.gateway.kills} says. */
@Tag("soak")
@Timeout(1_200)
final class OrderBookGatewayTest {
    private static final int KILLS = Integer.getInteger("cairn.gateway.kills", 1);
    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final String CAIRN = "io.cairn.engine.cli.CairnCli";
    private static final int MEMBERS = 3;
    private static final int TRADERS = 8;
    /** The message types of the example. Each type for selling follows that for buying. */
    private static final int BUY = 0;
    private static final int CANCEL = 2;
    private static final int ACCOUNT = 4;
    private static final int BUY_FOR = 5;
    private static final int HEARTBEAT = 7;
    private static final int BOOK = 8;

    private final Map<String, Process> processes = new HashMap<>();
    private final int port = OrderBookExampleTest.freePorts();
    private final String cluster = IntStream.range(0, MEMBERS).mapToObj(this::endpoint).collect(Collectors.joining(","));
    private volatile boolean isTrading = true;
    private volatile long tradedIndex;
    @TempDir
    private Path dir;
    private Path classes;

    @AfterEach
    void close() {
        isTrading = false;
        processes.keySet().forEach(this::kill);
    }

    @Test
    void shouldRebuildTheExactBookThroughKills() throws Exception {
        classes = OrderBookExampleTest.compile(dir.resolve("classes"));
        for (int id = 0; id < MEMBERS; id++) {
            startMember(id);
        }
        for (int id = 0; id < MEMBERS; id++) {
            awaitReady(id);
        }
        try (CairnClient client = CairnClient.connect(new CairnClientContext().cluster(cluster).timeout(TIMEOUT));
            MachineClient book = client.machineClient()) {
            await("version 3", () -> hasVersion3(book));
            startGateway("gateway");
            await("the empty book", () -> position("gateway") > 0);
            // These fill several pages, and never match.
            IntStream.range(0, 600).mapToObj(i -> book.commandAsync(message(BUY, 0, 1, 1, 0))).toList().forEach(book::await);

            final CompletableFuture<Void> trading = CompletableFuture.runAsync(() -> trade(book));
            startGateway("latecomer");
            await("the book in pages", () -> position("latecomer") > 0);
            for (int round = 0; round < KILLS; round++) {
                final int leader = leader(client);
                kill("member-" + leader);
                awaitProgress(trading);
                kill("gateway");
                startGateway("gateway");
                startMember(leader);
                awaitReady(leader);
                awaitProgress(trading);
            }
            kill("latecomer");
            startGateway("latecomer");
            awaitProgress(trading);
            isTrading = false;
            trading.join();
            assertExact(book);
            awaitEveryKindOfEvent(client);
        }
    }

    /** The last timers still change the book, so it is read again each time. */
    private void assertExact(final MachineClient book) throws Exception {
        for (final String gateway : List.of("gateway", "latecomer")) {
            await("the exact book in " + gateway, () -> position(gateway) > tradedIndex && lines(gateway, "order").equals(orders(book)));
            assertEquals(1, lines(gateway + ".out", "read the book").size(), "after one query, events suffice");
        }
        // Unlike an order, a sum shows an event that was applied twice.
        assertEquals(
            IntStream.range(0, TRADERS).mapToObj(trader -> "bought " + trader + " " + query(book, message(ACCOUNT, trader, 0, 0, 0)).get()).toList(),
            lines("gateway", "bought"));
    }

    private static void awaitEveryKindOfEvent(final CairnClient client) {
        final Set<String> missing = new HashSet<>(Set.of("rested", "filled", "cancelled", "expired", "disconnected"));
        try (EventStream events = client.subscribeEvents(1, new byte[0])) {
            while (!missing.isEmpty()) {
                assertTrue(events.poll(event -> missing.remove(new String(event.key(), UTF_8).split("/")[1]), 100, TIMEOUT) > 0, missing::toString);
            }
        }
    }

    private void trade(final MachineClient book) {
        final SplittableRandom random = new SplittableRandom(1);
        for (int count = 0; isTrading || count < 500; count++) {
            final int trader = random.nextInt(TRADERS);
            final int side = random.nextInt(2);
            final int price = 90 + 5 * side + random.nextInt(15);
            tradedIndex = book.command(switch (random.nextInt(8)) {
                case 0 -> message(CANCEL, trader, 0, 0, tradedIndex - random.nextInt(10));
                case 1 -> message(HEARTBEAT, trader | 1, 0, 0, 1 + random.nextInt(200));
                case 2, 3, 4 -> message(BUY_FOR + side, trader, 1 + random.nextInt(20), price, 1 + random.nextInt(200));
                default -> message(BUY + side, trader, 1 + random.nextInt(20), price, 0);
            }).index();
            // Leaves processor time for the JVMs that start.
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(2));
        }
    }

    private void awaitProgress(final CompletableFuture<Void> trading) throws Exception {
        final long index = tradedIndex + 100;
        await("entry " + index + " in the gateway", () -> trading.isDone() || position("gateway") > index);
    }

    private static boolean hasVersion3(final MachineClient book) {
        try {
            return !query(book, message(BOOK, 0, 0, 0, 0)).hasRemaining();
        } catch (final KeyValueException ex) {
            assertEquals(ApplyStatus.MALFORMED, ex.status());
            return false;
        }
    }

    private static List<String> orders(final MachineClient book) {
        final List<String> orders = new ArrayList<>();
        long id = 0;
        LongBuffer page;
        do {
            page = query(book, message(BOOK, 0, 0, 0, id + 1));
            while (page.hasRemaining()) {
                id = page.get();
                orders.add("order " + id + " " + page.get() + (page.get() == BUY ? " buy " : " sell ") + page.get() + " " + page.get());
            }
        } while (page.capacity() > 0);
        return orders;
    }

    private static LongBuffer query(final MachineClient book, final byte[] request) {
        return ByteBuffer.wrap(book.query(request).body()).order(LITTLE_ENDIAN).asLongBuffer();
    }

    private static byte[] message(final int type, final int trader, final int quantity, final int price, final long number) {
        return ByteBuffer.allocate(24).order(LITTLE_ENDIAN).putInt(type).putInt(trader).putInt(quantity).putInt(price).putLong(number).array();
    }

    private int leader(final CairnClient client) throws Exception {
        final AtomicInteger id = new AtomicInteger();
        await("a leader", () -> {
            final int asked = id.updateAndGet(last -> (last + 1) % MEMBERS);
            return client.administer(endpoint(asked), AdminRequest.withOperation(AdminRequest.STATUS), TIMEOUT)
                .handle((reply, failure) -> failure == null && reply.status().leader() == asked).join();
        });
        return id.get();
    }

    private long position(final String gateway) throws IOException {
        return Files.exists(dir.resolve(gateway)) ? Long.parseLong(lines(gateway, "next").get(0).split(" ")[1]) : 0;
    }

    private List<String> lines(final String file, final String prefix) throws IOException {
        return Files.readAllLines(dir.resolve(file)).stream().filter(line -> line.startsWith(prefix)).toList();
    }

    private String endpoint(final int id) {
        return "127.0.0.1:" + (port + 10 * id);
    }

    private void startMember(final int id) throws IOException {
        final String name = "member-" + id;
        final String members = IntStream.range(0, MEMBERS).mapToObj(each -> each + "=" + endpoint(each)).collect(Collectors.joining(","));
        Files.deleteIfExists(dir.resolve(name + ".out"));
        start(name, CAIRN, "node", "--id=" + id, "--members=" + members, "--data-dir=" + dir.resolve(name), "--profile=small",
            "--bootstrap", "--machine=com.example.orders.OrderBook", "--set=snapshot.trigger.entries=500", "--set=log.trailing.bytes=16m");
    }

    private void awaitReady(final int id) throws Exception {
        await("member " + id, () -> Files.readString(dir.resolve("member-" + id + ".out")).contains("READY"));
    }

    private void startGateway(final String name) throws IOException {
        start(name, "com.example.orders.Gateway", cluster, dir.resolve(name).toString());
    }

    private void start(final String name, final String... arguments) throws IOException {
        final List<String> command = new ArrayList<>(List.of(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(), "@" + Page.root().resolve("docs/examples/order-book/jvm.flags"),
            "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", classes + ":" + System.getProperty("java.class.path")));
        command.addAll(List.of(arguments));
        processes.put(name, new ProcessBuilder(command).redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.appendTo(dir.resolve(name + ".out").toFile())).start());
    }

    private void kill(final String name) {
        processes.get(name).destroyForcibly().onExit().join();
    }

    private void await(final String what, final Callable<Boolean> condition) throws Exception {
        final long deadlineNs = System.nanoTime() + TIMEOUT.toNanos();
        while (!condition.call()) {
            if (System.nanoTime() - deadlineNs > 0) {
                final StringBuilder said = new StringBuilder();
                for (final String name : processes.keySet()) {
                    said.append('\n').append(name).append(": ").append(Files.readString(dir.resolve(name + ".out")));
                }
                fail("timed out waiting for " + what + said);
            }
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(50));
        }
    }
}
