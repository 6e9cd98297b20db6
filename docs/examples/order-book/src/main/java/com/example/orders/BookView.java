package com.example.orders;

import io.cairn.fsm.Event;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

import static java.nio.charset.StandardCharsets.US_ASCII;

/** A copy of the resting orders that {@link OrderEvents} keep current, and the shares that each trader has bought in those events. */
final class BookView {
    private final Map<Long, String> orders = new TreeMap<>();
    private final Map<Integer, Long> bought = new TreeMap<>();

    /** Adds a reply to {@link Messages#BOOK}. Returns the id at which the next page starts, or -1 if this one is empty. */
    long addPage(final byte[] body) {
        final long[] fields = Messages.decodeReply(body);
        long nextId = -1;
        for (int i = 0; i < fields.length; i += Messages.BOOK_FIELDS) {
            orders.put(fields[i], fields[i + 1] + " " + Messages.sideName(fields[i + 2]) + " " + fields[i + 3] + " " + fields[i + 4]);
            nextId = fields[i] + 1;
        }
        return nextId;
    }

    /** An event states all that rests of its order, so it may be applied to a page that was read after it. */
    void apply(final Event event) {
        final String[] key = new String(event.key(), US_ASCII).split("/");
        final String[] value = new String(event.value(), US_ASCII).split(" ");
        final String trader = key[0];
        final long orderId = Long.parseLong(value[0]);
        final String side = value[1];
        final String price = value[2];
        final long quantity = Long.parseLong(value[3]);
        final long resting = Long.parseLong(value[4]);
        if (resting == 0) {
            orders.remove(orderId);
        } else {
            orders.put(orderId, trader + " " + side + " " + price + " " + resting);
        }
        if (OrderEvents.FILLED.equals(key[1])) {
            bought.merge(Integer.valueOf(trader), "buy".equals(side) ? quantity : -quantity, Long::sum);
        }
    }

    long bought(final int trader) {
        return bought.getOrDefault(trader, 0L);
    }

    /** Returns lines of the forms "order ID TRADER SIDE PRICE QUANTITY" and "bought TRADER SHARES". */
    List<String> lines() {
        final List<String> lines = new ArrayList<>();
        orders.forEach((id, order) -> lines.add("order " + id + " " + order));
        bought.forEach((trader, shares) -> lines.add("bought " + trader + " " + shares));
        return lines;
    }

    /** Adds one of the {@link #lines}. */
    void addLine(final String line) {
        final String[] words = line.split(" ", 3);
        if ("order".equals(words[0])) {
            orders.put(Long.valueOf(words[1]), words[2]);
        } else {
            bought.put(Integer.valueOf(words[1]), Long.valueOf(words[2]));
        }
    }
}
