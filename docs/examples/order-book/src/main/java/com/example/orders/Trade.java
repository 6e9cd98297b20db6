package com.example.orders;

import io.cairn.engine.CairnClient;
import io.cairn.engine.CairnClientContext;
import io.cairn.engine.client.MachineClient;
import io.cairn.fsm.ApplyStatus;

import java.util.Arrays;
import java.util.Locale;

/** Sends each of its arguments to a cluster of order books, and prints the replies. */
public final class Trade {
    private static final String USAGE =
        "usage: Trade HOST:PORT,... 'buy|sell TRADER QUANTITY PRICE [MS]' | 'cancel TRADER ORDER' | 'heartbeat TRADER MS' | " +
        "'account TRADER' | top ...";

    private Trade() {
    }

    public static void main(final String[] args) {
        try {
            if (args.length < 2) {
                throw new IllegalArgumentException(USAGE);
            }
            try (CairnClient client = CairnClient.connect(new CairnClientContext().cluster(args[0])); MachineClient book = client.machineClient()) {
                for (int i = 1; i < args.length; i++) {
                    System.out.println(args[i] + ": " + send(book, args[i]));
                }
            }
        } catch (final RuntimeException ex) {
            System.err.println(ex.getMessage());
            System.exit(1);
        }
    }

    static String send(final MachineClient book, final String request) {
        if (!request.matches("(buy|sell)( \\d{1,9}){3,4}|(cancel|heartbeat) \\d{1,9} \\d{1,18}|account \\d{1,9}|top")) {
            throw new IllegalArgumentException(USAGE);
        }
        final String[] words = request.split(" ");
        final int trader = words.length > 1 ? Integer.parseInt(words[1]) : 0;
        return switch (words[0]) {
            case "top" -> format("bid %d, ask %d", book.query(Messages.top()));
            case "account" -> format("%d shares, %d cash, %d self-trades prevented", book.query(Messages.account(trader)));
            case "cancel" -> format("cancelled", book.command(Messages.cancel(trader, Long.parseLong(words[2]))));
            case "heartbeat" -> format("alive", book.command(Messages.heartbeat(trader, Long.parseLong(words[2]))));
            default -> format("order %d, %d filled, %d resting, %d cancelled", book.command(order(trader, words)));
        };
    }

    private static byte[] order(final int trader, final String[] words) {
        final int side = "buy".equals(words[0]) ? Messages.BUY : Messages.SELL;
        final int quantity = Integer.parseInt(words[2]);
        final int price = Integer.parseInt(words[3]);
        return words.length == 4 ?
            Messages.order(side, trader, quantity, price) : Messages.order(side, trader, quantity, price, Long.parseLong(words[4]));
    }

    private static String format(final String pattern, final MachineClient.Answer answer) {
        if (answer.status() != ApplyStatus.OK) {
            return answer.status() == Messages.NO_SUCH_ORDER ? "no such order" : "refused with status " + answer.status();
        }
        return String.format(Locale.ROOT, pattern, Arrays.stream(Messages.decodeReply(answer.body())).boxed().toArray());
    }
}
