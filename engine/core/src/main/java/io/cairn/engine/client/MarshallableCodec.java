package io.cairn.engine.client;

import net.openhft.chronicle.bytes.Bytes;
import net.openhft.chronicle.bytes.BytesMarshallable;
import net.openhft.chronicle.core.io.IORuntimeException;

import java.util.function.Supplier;

/** Implements {@link Codec#marshallable}. It is a separate class so that other codecs do not load chronicle-bytes. */
final class MarshallableCodec<T extends BytesMarshallable> implements Codec<T> {
    private final Supplier<T> factory;

    MarshallableCodec(final Supplier<T> factory) {
        this.factory = factory;
    }

    @Override
    public byte[] encode(final T value) {
        final Bytes<byte[]> bytes = Bytes.allocateElasticOnHeap();
        try {
            value.writeMarshallable(bytes);
            return bytes.toByteArray();
        } catch (final AssertionError | IORuntimeException ex) {
            checkAccess(ex);
            throw ex;
        } finally {
            bytes.releaseLast();
        }
    }

    @Override
    public T decode(final byte[] stored) {
        final Bytes<byte[]> bytes = Bytes.wrapForRead(stored);
        try {
            final T value = factory.get();
            value.readMarshallable(bytes);
            return value;
        } catch (final AssertionError | IORuntimeException ex) {
            checkAccess(ex);
            throw ex;
        } finally {
            bytes.releaseLast();
        }
    }

    /** Turns a reflective access failure, which chronicle-bytes wraps in another exception, into a message with the remedy. */
    private static void checkAccess(final Throwable error) {
        if (error.getCause() instanceof IllegalAccessException denied) {
            throw new IllegalStateException(denied.getMessage() + ": implement writeMarshallable and readMarshallable, or start the JVM with " +
                "--add-opens java.base/java.lang.reflect=ALL-UNNAMED", denied);
        }
    }
}
