package com.example.orders;

import io.cairn.engine.EngineContext;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.MachineClient;
import io.cairn.engine.sim.ClusterSimulation;
import io.cairn.fsm.StateMachine;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;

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
        final EngineContext context = new EngineContext().dataDirectory(dir).profile("small").stateMachine("order-book", OrderBook::new);
        try (StorageEngine engine = StorageEngine.launch(context); MachineClient book = engine.machineClient()) {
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

    /** Whole clusters under simulated crashes, partitions and disk faults. */
    @Test
    void shouldConserveSharesAndCashAndNeverCrossUnderFaults() {
        new ClusterSimulation<>("order-book", OrderBook::new)
            .commands(random -> random.nextInt(5) == 0 ? Messages.cancel(random.nextInt(TRADERS), random.nextLong(500)) :
                Messages.order(random.nextInt(2), random.nextInt(TRADERS), 1 + random.nextInt(20), 95 + random.nextInt(10)))
            .queries(random -> random.nextBoolean() ? Messages.top() : Messages.account(random.nextInt(TRADERS)))
            .invariant(book -> {
                assertEquals(0, IntStream.range(0, TRADERS).mapToLong(book::shares).sum());
                assertEquals(0, IntStream.range(0, TRADERS).mapToLong(book::cash).sum());
                final int ask = book.bestPrice(Messages.SELL);
                assertTrue(ask == 0 || book.bestPrice(Messages.BUY) < ask, "the book is crossed");
            })
            .run(1, 3);
    }
}
