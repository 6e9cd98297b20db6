package io.cairn.engine.client;

import net.openhft.chronicle.bytes.Bytes;
import net.openhft.chronicle.bytes.BytesMarshallable;
import net.openhft.chronicle.core.io.IORuntimeException;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.util.HashSet;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Implements {@link Codec#marshallable}. It is a separate class so that other codecs do not load chronicle-bytes. */
final class MarshallableCodec<T extends BytesMarshallable> implements Codec<T> {
    private static final int CAUSES_MAX = 32;
    private static final ClassValue<Optional<Class<?>>> UNREADABLE_RECORD = new ClassValue<>() {
        @Override
        protected Optional<Class<?>> computeValue(final Class<?> type) {
            return findRecord(type, new HashSet<>());
        }
    };

    private final Supplier<T> factory;

    MarshallableCodec(final Supplier<T> factory) {
        this.factory = factory;
    }

    /** The library fills an existing object, and cannot set the fields of a record. A record that reads itself into mutable parts is fine. */
    private static void requireReadable(final Class<?> type) {
        final Class<?> record = UNREADABLE_RECORD.get(type).orElse(null);
        if (record != null) {
            throw new IllegalArgumentException(
                "Codec.marshallable could not read the record " + record.getName() + " back; make it a class, or store it as JSON with Codec.of");
        }
    }

    /** Searches a type and the types of its fields, as far as the library reads them by reflection. */
    private static Optional<Class<?>> findRecord(final Type type, final Set<Type> seen) {
        if (type instanceof ParameterizedType generic) {
            return findRecord(Stream.concat(Stream.of(generic.getRawType()), Stream.of(generic.getActualTypeArguments())), seen);
        }
        if (!(type instanceof Class<?> plain) || !seen.add(type)) {
            return Optional.empty();
        }
        if (plain.isArray()) {
            return findRecord(plain.getComponentType(), seen);
        }
        if (!isReadByReflection(plain)) {
            return Optional.empty();
        }
        if (plain.isRecord() && plain.getRecordComponents().length > 0) {
            return Optional.of(plain);
        }
        return findRecord(Stream.<Class<?>>iterate(plain, Objects::nonNull, Class::getSuperclass).flatMap(each -> Stream.of(each.getDeclaredFields()))
            .filter(field -> (field.getModifiers() & (Modifier.STATIC | Modifier.TRANSIENT)) == 0).map(Field::getGenericType), seen);
    }

    private static Optional<Class<?>> findRecord(final Stream<Type> types, final Set<Type> seen) {
        return types.flatMap(type -> findRecord(type, seen).stream()).findFirst();
    }

    private static boolean isReadByReflection(final Class<?> type) {
        return Stream.of(type.getMethods())
            .anyMatch(method -> "readMarshallable".equals(method.getName()) && method.getDeclaringClass() == BytesMarshallable.class);
    }

    @Override
    public byte[] encode(final T value) {
        requireReadable(value.getClass());
        try {
            return write(value);
        } catch (final RuntimeException | AssertionError | LinkageError ex) {
            checkAccess(ex);
            throw ex;
        }
    }

    @Override
    public T decode(final byte[] stored) {
        try {
            return read(stored);
        } catch (final RuntimeException | AssertionError | LinkageError ex) {
            checkAccess(ex);
            throw ex;
        }
    }

    private byte[] write(final T value) {
        final Bytes<byte[]> bytes = Bytes.allocateElasticOnHeap();
        try {
            value.writeMarshallable(bytes);
            return bytes.toByteArray();
        } finally {
            bytes.releaseLast();
        }
    }

    private T read(final byte[] stored) {
        final Bytes<byte[]> bytes = Bytes.wrapForRead(stored);
        try {
            final T value = factory.get();
            value.readMarshallable(bytes);
            return value;
        } finally {
            bytes.releaseLast();
        }
    }

    /** Names the flag if the JVM has denied an access to chronicle-bytes, which wraps that failure in others. */
    private static void checkAccess(final Throwable error) {
        final Module library = IORuntimeException.class.getModule();
        final boolean isOpen = Field.class.getModule().isOpen(Field.class.getPackageName(), library);
        Throwable cause = error;
        for (int depth = 0; cause != null && depth < CAUSES_MAX; depth++, cause = cause.getCause()) {
            if (cause instanceof IllegalAccessException && !isOpen) {
                throw new IllegalStateException("Codec.marshallable cannot use reflection (" + cause.getMessage() + "): start the JVM with " +
                    "--add-opens java.base/java.lang.reflect=" + (library.isNamed() ? library.getName() : "ALL-UNNAMED"), error);
            }
            if (isUnsafeDenied(cause)) {
                throw new IllegalStateException(
                    "Codec.marshallable needs sun.misc.Unsafe, which this JVM denies: start it with --sun-misc-unsafe-memory-access=allow", error);
            }
        }
    }

    /** A class that failed to initialize reports that again later, with another type of cause but the first one's stack. */
    private static boolean isUnsafeDenied(final Throwable cause) {
        final StackTraceElement[] stack = cause.getStackTrace();
        return (cause instanceof UnsupportedOperationException || cause instanceof ExceptionInInitializerError) &&
            stack.length > 0 && "sun.misc.Unsafe".equals(stack[0].getClassName());
    }
}
