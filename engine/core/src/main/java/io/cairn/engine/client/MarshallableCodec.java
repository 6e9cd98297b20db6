package io.cairn.engine.client;

import net.openhft.chronicle.bytes.Bytes;
import net.openhft.chronicle.bytes.BytesMarshallable;
import net.openhft.chronicle.core.io.IORuntimeException;
import org.agrona.UnsafeApi;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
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
    private static final ClassValue<Optional<Class<?>>> UNREADABLE_RECORD = new ClassValue<>() {
        @Override
        protected Optional<Class<?>> computeValue(final Class<?> type) {
            return findRecord(type, new HashSet<>());
        }
    };

    static {
        openReflectionToChronicle();
    }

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
        requireReadable(value.getClass());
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
