package com.example.orders;

import io.cairn.engine.CairnClient;
import io.cairn.engine.CairnClientContext;
import io.cairn.engine.EventStream;
import io.cairn.engine.client.EventGapException;
import io.cairn.engine.client.HistoryChangedException;
import io.cairn.engine.client.MachineClient;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.SYNC;
import static java.nio.file.StandardOpenOption.TRUNCATE_EXISTING;

/**
 * Keeps a copy of the book in a file: it queries the book once, and then follows events. One rename stores the copy together with its position in the
 * stream, so every event counts exactly once, whenever this process is killed.
 */
public final class Gateway {
    private static final Duration SAVE_INTERVAL = Duration.ofMillis(200);
    private static final int POLL_LIMIT = 1_000;

    private final CairnClient client;
    private final Path file;
    private BookView view = new BookView();
    private long historyId;
    private long fromIndex;
    private long term;
    /** The index at which the last page was read. The view is exact once the stream has passed it. */
    private long loadedIndex;

    private Gateway(final CairnClient client, final Path file) {
        this.client = client;
        this.file = file;
    }

    public static void main(final String[] args) {
        if (args.length != 2) {
            System.err.println("usage: Gateway HOST:PORT,... FILE");
            System.exit(1);
        }
        try (CairnClient client = CairnClient.connect(new CairnClientContext().cluster(args[0]))) {
            new Gateway(client, Path.of(args[1])).run();
        } catch (final IOException | RuntimeException ex) {
            System.err.println(ex);
            System.exit(1);
        }
    }

    private void run() throws IOException {
        if (Files.exists(file)) {
            restore();
        } else {
            load();
        }
        while (client.isOpen()) {
            try {
                follow();
            } catch (final EventGapException | HistoryChangedException ex) {
                System.err.println(ex.getMessage());
                load();
            }
        }
    }

    /** Reads the book in pages while it changes. The events after the first page correct all of them. */
    private void load() {
        try (MachineClient book = client.machineClient()) {
            MachineClient.Answer page = book.query(Messages.book(0));
            historyId = client.historyId();
            fromIndex = page.index() + 1;
            term = 0;
            view = new BookView();
            for (long nextId = view.addPage(page.body()); nextId >= 0; nextId = view.addPage(page.body())) {
                page = book.query(Messages.book(nextId));
            }
            loadedIndex = page.index();
        }
        System.out.println("read the book at entry " + loadedIndex);
    }

    private void follow() throws IOException {
        try (EventStream events = client.subscribeEvents(fromIndex, new byte[0]).requireHistory(historyId).requireTerm(term)) {
            long savedIndex = loadedIndex;
            long savedNs = System.nanoTime();
            while (events.poll(view::apply, POLL_LIMIT, SAVE_INTERVAL) != EventStream.CLOSED) {
                if (events.nextIndex() > savedIndex && System.nanoTime() - savedNs >= SAVE_INTERVAL.toNanos()) {
                    savedIndex = events.nextIndex();
                    term = events.term();
                    save(savedIndex);
                    savedNs = System.nanoTime();
                }
            }
        }
    }

    private void save(final long nextIndex) throws IOException {
        final List<String> lines = view.lines();
        lines.add(0, "next " + nextIndex + " " + historyId + " " + term);
        final Path temporary = Path.of(file + ".tmp");
        Files.write(temporary, lines, CREATE, TRUNCATE_EXISTING, SYNC);
        Files.move(temporary, file, ATOMIC_MOVE);
    }

    private void restore() throws IOException {
        final List<String> lines = Files.readAllLines(file);
        final String[] position = lines.get(0).split(" ");
        fromIndex = Long.parseLong(position[1]);
        historyId = Long.parseLong(position[2]);
        term = Long.parseLong(position[3]);
        lines.subList(1, lines.size()).forEach(view::addLine);
    }
}
