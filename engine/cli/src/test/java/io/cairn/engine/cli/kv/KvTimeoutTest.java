package io.cairn.engine.cli.kv;

import io.cairn.engine.cli.command.CliFailure;
import io.cairn.engine.cli.command.Console;
import io.cairn.engine.cli.store.KvTarget;
import io.cairn.engine.cli.text.TableText;
import io.cairn.engine.client.AsyncKeyValue;
import io.cairn.engine.client.ReplyHandler;
import io.cairn.engine.client.ReplyStatus;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.io.InputStream;
import java.io.OutputStream;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** The retries of {@code cairn kv} end at {@code --timeout}. */
@Timeout(value = 20, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class KvTimeoutTest {
    private static final long TIMEOUT_NS = TimeUnit.MILLISECONDS.toNanos(20);

    @Test
    void shouldGiveUpWhenEveryReplyAsksForARetry() {
        final AtomicBoolean isPending = new AtomicBoolean();
        final AsyncKeyValue client = stub(AsyncKeyValue.class, (self, method, arguments) -> switch (method.getName()) {
            case "delete" -> {
                isPending.set(true);
                yield 1L;
            }
            case "poll" -> {
                if (!isPending.getAndSet(false)) {
                    yield 0;
                }
                ((ReplyHandler)arguments[0]).onReply(1, ReplyStatus.NOT_LEADER, 0, new UnsafeBuffer(new byte[0]), 0, 0);
                yield 1;
            }
            default -> null;
        });
        final KvTarget target = stub(KvTarget.class, (self, method, arguments) -> switch (method.getName()) {
            case "newClient" -> client;
            case "timeoutNs" -> TIMEOUT_NS;
            case "isServing" -> true;
            default -> null;
        });
        final Console console = new Console(InputStream.nullInputStream(), OutputStream.nullOutputStream(), OutputStream.nullOutputStream(), false);
        final KvCommands commands = new KvCommands(target, 0, TableText.BYTES, console, false);

        final String message = assertThrows(CliFailure.class, () -> commands.delete("key")).getMessage();
        assertTrue(message.contains("nothing was done"), message);
    }

    private static <T> T stub(final Class<T> type, final InvocationHandler handler) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
    }
}
