package io.cairn.engine.client;

import net.openhft.chronicle.bytes.Bytes;
import net.openhft.chronicle.bytes.BytesMarshallable;
import net.openhft.chronicle.core.io.IORuntimeException;
import org.agrona.UnsafeApi;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.lang.reflect.Field;
import java.util.function.Supplier;

/** Implements {@link Codec#marshallable}. It is a separate class so that other codecs do not load chronicle-bytes. */
final class MarshallableCodec<T extends BytesMarshallable> implements Codec<T> {
    static {
        openReflectionToChronicle();
    }

    private final Supplier<T> factory;

    MarshallableCodec(final Supplier<T> factory) {
        this.factory = factory;
    }

    /**
     * Does what {@code --add-opens java.base/java.lang.reflect} does, for the module of chronicle-core alone. That library logs an error at its first
     * use otherwise. This takes the JDK's {@code Unsafe}, which the one required flag exports.
     */
    private static void openReflectionToChronicle() {
        final Module base = Field.class.getModule();
        final Module chronicle = IORuntimeException.class.getModule();
        if (base.isOpen(Field.class.getPackageName(), chronicle)) {
            return;
        }
        try {
            final Field field = MethodHandles.Lookup.class.getDeclaredField("IMPL_LOOKUP");
            final var lookup = (MethodHandles.Lookup)UnsafeApi.getReference(UnsafeApi.staticFieldBase(field), UnsafeApi.staticFieldOffset(field));
            lookup.findVirtual(Module.class, "implAddOpens", MethodType.methodType(void.class, String.class, Module.class))
                .invokeExact(base, Field.class.getPackageName(), chronicle);
        } catch (final Throwable unsupported) {
            // On a JDK without these members the library logs its error, and checkAccess names the flag if a codec needs it.
        }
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
