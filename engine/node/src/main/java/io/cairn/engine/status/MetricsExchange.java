package io.cairn.engine.status;

import org.agrona.CloseHelper;
import org.agrona.concurrent.status.CountersReader;

import java.io.IOException;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * One HTTP request and its response on a non-blocking connection. After writing the response, it discards input until the client closes, because
 * closing a socket with unread data resets the connection and can lose the response. Used only by the endpoint's thread.
 */
final class MetricsExchange {
    private static final int REQUEST_LENGTH_MAX = 16 << 10;
    private static final String TEXT_PLAIN = "text/plain; charset=utf-8";
    private static final String CONTENT_TYPE = "text/plain; version=0.0.4; charset=utf-8";
    private static final Pattern REQUEST = Pattern.compile("\\A(?:\r?\n)*([A-Z]+) (\\S+) HTTP/1\\.[01]\r?\n");
    private static final Pattern HEAD_END = Pattern.compile("\r?\n\r?\n");

    private final SocketChannel channel;
    private final SelectionKey key;
    private final long deadlineNs;
    private final ByteBuffer request = ByteBuffer.allocate(REQUEST_LENGTH_MAX);
    private ByteBuffer answer;
    private boolean isDone;

    MetricsExchange(final SocketChannel channel, final Selector selector, final long deadlineNs) throws IOException {
        this.channel = channel;
        this.deadlineNs = deadlineNs;
        try {
            channel.configureBlocking(false);
            key = channel.register(selector, SelectionKey.OP_READ, this);
        } catch (final IOException ex) {
            CloseHelper.quietClose(channel);
            throw ex;
        }
    }

    /** Reads and writes as much as possible without blocking. */
    void advance(final CountersReader reader) {
        try {
            if (isDone || !key.isValid()) {
                return;
            }
            if (key.isReadable()) {
                read(reader);
            }
            if (answer != null && answer.hasRemaining()) {
                channel.write(answer);
                key.interestOps(answer.hasRemaining() ? SelectionKey.OP_WRITE : SelectionKey.OP_READ);
                if (!answer.hasRemaining()) {
                    channel.shutdownOutput();
                }
            }
        } catch (final IOException ex) {
            // The client has disconnected.
            close();
        }
    }

    private void read(final CountersReader reader) throws IOException {
        if (answer != null) {
            request.clear();
        }
        if (channel.read(request) < 0) {
            close();
        } else if (answer == null) {
            final String text = new String(request.array(), 0, request.position(), StandardCharsets.ISO_8859_1);
            if (HEAD_END.matcher(text).find()) {
                answer = answer(text, reader);
            } else if (!request.hasRemaining()) {
                answer = response("431 Request Header Fields Too Large", "the request is too long\n", TEXT_PLAIN, "", true);
            }
        }
    }

    private static ByteBuffer answer(final String text, final CountersReader reader) {
        final Matcher line = REQUEST.matcher(text);
        if (!line.find()) {
            return response("400 Bad Request", "not an HTTP/1.1 request\n", TEXT_PLAIN, "", true);
        }
        final boolean isHead = "HEAD".equals(line.group(1));
        final String path = path(line.group(2));
        if (!"/metrics".equals(path) && !"/health".equals(path) && !"/ready".equals(path)) {
            return response("404 Not Found", "the counters are at /metrics, the state of the node at /health and /ready\n", TEXT_PLAIN, "", !isHead);
        }
        if (!isHead && !"GET".equals(line.group(1))) {
            return response("405 Method Not Allowed", "only GET and HEAD\n", TEXT_PLAIN, "Allow: GET, HEAD\r\n", true);
        }
        final List<CounterSample> samples = CounterSample.all(reader);
        if ("/metrics".equals(path)) {
            return response("200 OK", PrometheusText.format(samples, HistogramSample.all(reader)), CONTENT_TYPE, "", !isHead);
        }
        final String problem = "/health".equals(path) ? Readiness.unhealthyReason(samples) : Readiness.notReadyReason(samples);
        return response(problem == null ? "200 OK" : "503 Service Unavailable", problem == null ? "ok\n" : problem + '\n', TEXT_PLAIN, "", !isHead);
    }

    private static String path(final String target) {
        try {
            return URI.create(target).getPath();
        } catch (final IllegalArgumentException ex) {
            return null;
        }
    }

    private static ByteBuffer response(
        final String status, final String text, final String contentType, final String header, final boolean withBody) {
        final byte[] body = text.getBytes(StandardCharsets.UTF_8);
        final byte[] head = ("HTTP/1.1 " + status + "\r\nContent-Type: " + contentType + "\r\nContent-Length: " + body.length + "\r\n" + header +
            "Connection: close\r\n\r\n").getBytes(StandardCharsets.ISO_8859_1);
        final ByteBuffer response = ByteBuffer.allocate(head.length + (withBody ? body.length : 0)).put(head);
        return (withBody ? response.put(body) : response).flip();
    }

    /** Returns true if the exchange has ended. Closes it first if its deadline has passed. */
    boolean isDone(final long nowNs) {
        if (!isDone && nowNs - deadlineNs >= 0) {
            close();
        }
        return isDone;
    }

    void close() {
        isDone = true;
        CloseHelper.quietClose(channel);
    }
}
