package com.example.orders;

import io.cairn.engine.EngineContext;
import io.cairn.engine.EventStream;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.MachineClient;
import io.cairn.engine.sim.ClusterSimulation;
import io.cairn.fsm.Event;
import io.cairn.fsm.StateMachine;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class OrderBookTest {
    private static final int TRADERS = 4;

    @TempDir
    Path dir;

    /** Starts an engine on the same directory each time. */
    private List<String> send(final Supplier<StateMachine> release, final String... requests) {
        final EngineContext context = new EngineContext().dataDirectory(dir).profile("small").stateMachine("order-book", release);
        try (StorageEngine engine = StorageEngine.launch(context); MachineClient book = engine.machineClient()) {
            return Stream.of(requests).map(request -> Trade.send(book, request).replaceFirst("order \\d+, ", "")).toList();
        }
    }

    @Test
    void shouldMatchTheBestPriceFirstAndThenTheOldestOrder() {
        send(OrderBook::new, "sell 1 5 101", "sell 2 5 100", "sell 3 5 100", "buy 1 5 90", "buy 1 5 95");
        assertEquals(
            List.of("7 filled, 0 resting, 0 cancelled", "-5 shares, 500 cash, 0 self-trades prevented",
                "-2 shares, 200 cash, 0 self-trades prevented", "bid 95, ask 100"),
            send(OrderBook::new, "buy 0 7 105", "account 2", "account 3", "top"));
    }

    @Test
    void shouldCancelAnOrderOnlyForItsTrader() {
        try (StorageEngine engine = launch(); MachineClient book = engine.machineClient()) {
            final long id = book.command(Messages.order(Messages.BUY, 1, 5, 90)).index();
            assertEquals("no such order", Trade.send(book, "cancel 2 " + id));
            assertEquals("cancelled", Trade.send(book, "cancel 1 " + id));
            assertEquals("bid 0, ask 0", Trade.send(book, "top"));
        }
    }

    @Test
    void shouldPreventSelfTradesOnlyAfterTheUpgrade() {
        assertEquals("3 filled, 0 resting, 0 cancelled", send(new OrderBook.FirstRelease(), "sell 1 10 100", "buy 1 3 100").get(1));
        assertEquals(
            List.of("bid 0, ask 100", "0 filled, 3 resting, 1 cancelled", "0 shares, 0 cash, 1 self-trades prevented"),
            send(OrderBook::new, "top", "buy 1 3 100", "account 1"));
    }

    private StorageEngine launch() {
        return StorageEngine.launch(new EngineContext().dataDirectory(dir).profile("small").stateMachine("order-book", OrderBook::new));
    }

    /** Waits for that many events, and returns them without their order ids. */
    private static List<String> events(final StorageEngine engine, final int count) {
        final List<Event> events = new ArrayList<>();
        try (EventStream stream = engine.subscribeEvents(1, new byte[0])) {
            while (events.size() < count) {
                assertTrue(stream.poll(events::add, 100, Duration.ofMinutes(1)) > 0);
            }
        }
        return events.stream().map(event -> new String(event.key(), UTF_8) + new String(event.value(), UTF_8).replaceFirst("\\d+", "")).toList();
    }

    @Test
    void shouldReportFillsToBothSidesAndExpireWhatRests() {
        send(OrderBook::new, "sell 1 4 100", "buy 2 10 101 20");
        try (StorageEngine engine = launch()) {
            assertEquals(
                List.of("1/rested sell 100 4 4", "1/filled sell 100 4 0", "2/filled buy 100 4 0", "2/rested buy 101 6 6", "2/expired buy 101 6 0"),
                events(engine, 5));
        }
    }

    @Test
    void shouldCancelAllOrdersOfASilentTraderEvenThoseFromBeforeTheUpgrade() {
        send(new OrderBook.FirstRelease(), Collections.nCopies(200, "sell 1 1 100").toArray(new String[0]));
        send(new OrderBook.FirstRelease(), "sell 2 1 101");
        send(OrderBook::new, "heartbeat 2 9999999", "heartbeat 1 1");
        try (StorageEngine engine = launch(); MachineClient book = engine.machineClient()) {
            assertEquals(Collections.nCopies(200, "1/disconnected sell 100 1 0"), events(engine, 200));
            assertEquals("bid 0, ask 101", Trade.send(book, "top"));
        }
    }

    private static byte[] command(final SplittableRandom random) {
        final int trader = random.nextInt(TRADERS);
        return switch (random.nextInt(6)) {
            case 0 -> Messages.cancel(trader, random.nextLong(500));
            case 1 -> Messages.heartbeat(trader, 1 + random.nextInt(500));
            case 2 -> Messages.order(random.nextInt(2), trader, 1 + random.nextInt(20), 95 + random.nextInt(10), 1 + random.nextInt(200));
            default -> Messages.order(random.nextInt(2), trader, 1 + random.nextInt(20), 95 + random.nextInt(10));
        };
    }

    /** Whole clusters under simulated crashes, partitions and disk faults. */
    @Test
    void shouldConserveSharesAndCashAndNeverCrossUnderFaults() {
        new ClusterSimulation<>("order-book", OrderBook::new)
            .commands(OrderBookTest::command)
            .queries(random -> random.nextBoolean() ? Messages.top() : Messages.account(random.nextInt(TRADERS)))
            .invariant(book -> {
                assertEquals(0, IntStream.range(0, TRADERS).mapToLong(book::shares).sum());
                assertEquals(0, IntStream.range(0, TRADERS).mapToLong(book::cash).sum());
                final int ask = book.bestPrice(Messages.SELL);
                assertTrue(ask == 0 || book.bestPrice(Messages.BUY) < ask, "the book is crossed");
            })
            .events((book, events) -> {
                final BookView view = new BookView();
                events.forEach(view::apply);
                IntStream.range(0, TRADERS).forEach(trader -> assertEquals(book.shares(trader), view.bought(trader)));
            })
            .run(1, 3);
    }
}
