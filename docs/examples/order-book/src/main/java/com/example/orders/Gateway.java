package com.example.orders;

import io.cairn.engine.CairnClient;
import io.cairn.engine.CairnClientContext;
import io.cairn.engine.EventStream;
import io.cairn.engine.client.MachineClient;
import io.cairn.engine.client.PositionLostException;
import io.cairn.engine.client.PositionedAnswer;
import io.cairn.engine.client.StreamPosition;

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
    private StreamPosition position;
    /** An index that includes the last page. The view is exact once the stream has passed it. */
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
            } catch (final PositionLostException ex) {
                System.err.println(ex.getMessage());
                load();
            }
        }
    }

    /** Reads the book in pages while it changes. The events after the first page correct all of them. */
    private boolean tryLoad() {
        try (MachineClient book = client.machineClient()) {
            final PositionedAnswer first = client.queryWithPosition(Messages.book(0));
            MachineClient.Answer page = first.answer();
            position = first.position();
            view = new BookView();
            for (long nextId = view.addPage(page.body()); nextId >= 0; nextId = view.addPage(page.body())) {
                page = book.query(Messages.book(nextId));
            }
        }
        final StreamPosition end = client.position();
        loadedIndex = end.index();
        // Within one term of one history no entry is undone, so no page has seen one that the stream will lack.
        return end.historyId() == position.historyId() && end.term() == position.term();
    }

    private void load() {
        while (!tryLoad()) {
            System.err.println("the leader changed while the book was read");
        }
        System.out.println("read the book at entry " + loadedIndex);
    }

    private void follow() throws IOException {
        try (EventStream events = client.subscribeEvents(position, new byte[0])) {
            long savedIndex = loadedIndex;
            long savedNs = System.nanoTime();
            while (events.poll(view::apply, POLL_LIMIT, SAVE_INTERVAL) != EventStream.CLOSED) {
                if (events.nextIndex() > savedIndex && System.nanoTime() - savedNs >= SAVE_INTERVAL.toNanos()) {
                    savedIndex = events.nextIndex();
                    position = events.position();
                    save();
                    savedNs = System.nanoTime();
                }
            }
        }
    }

    private void save() throws IOException {
        final List<String> lines = view.lines();
        lines.add(0, "next " + (position.index() + 1) + " after " + position);
        final Path temporary = Path.of(file + ".tmp");
        Files.write(temporary, lines, CREATE, TRUNCATE_EXISTING, SYNC);
        Files.move(temporary, file, ATOMIC_MOVE);
    }

    private void restore() throws IOException {
        final List<String> lines = Files.readAllLines(file);
        position = StreamPosition.parse(lines.get(0).split(" ")[3]);
        lines.subList(1, lines.size()).forEach(view::addLine);
    }
}
