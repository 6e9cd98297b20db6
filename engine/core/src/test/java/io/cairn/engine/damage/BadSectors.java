package io.cairn.engine.damage;

import io.cairn.wal.io.MappedStorageIo;
import io.cairn.wal.io.OpenMode;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageFile;
import io.cairn.wal.io.StorageIo;

import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;

/** The real file system, on which a range of one file can be made to fail with a media error. The range follows the file, not its name. */
final class BadSectors {
    final StorageIo io;

    /** If true, no page file can be created. */
    volatile boolean isFull;
    private volatile Range range;

    private record Range(Object fileKey, long from, long to) {
    }

    BadSectors() {
        final StorageIo real = new MappedStorageIo();
        io = proxy(StorageIo.class, (self, method, arguments) -> {
            if (isFull && "open".equals(method.getName()) && arguments[1] != OpenMode.READ && ((Path)arguments[0]).endsWith("pages.dat")) {
                throw new StorageException(StorageException.Kind.NO_SPACE, (Path)arguments[0], "No space left on device");
            }
            final Object result = call(real, method, arguments);
            return result instanceof StorageFile file && arguments[1] == OpenMode.READ ? watched(file) : result;
        });
    }

    /** @param link is made a hard link to the file, so that no new file takes its inode. */
    void add(final Path file, final long from, final long to, final Path link) throws IOException {
        range = new Range(keyOf(Files.createLink(link, file)), from, to);
    }

    void clear() {
        range = null;
    }

    private StorageFile watched(final StorageFile file) {
        final Object key = keyOf(file.path());
        return proxy(StorageFile.class, (self, method, arguments) -> {
            final Range bad = range;
            if (bad != null && bad.fileKey.equals(key) && "read".equals(method.getName())) {
                final long position = (long)arguments[0];
                final int length = arguments[1] instanceof ByteBuffer buffer ? buffer.remaining() : (int)arguments[3];
                if (position < bad.to && position + length > bad.from) {
                    throw new StorageException(StorageException.Kind.IO, file.path(), "Input/output error");
                }
            }
            return call(file, method, arguments);
        });
    }

    private static Object keyOf(final Path file) {
        try {
            return Files.readAttributes(file, BasicFileAttributes.class).fileKey();
        } catch (final IOException deleted) {
            return file;
        }
    }

    private static <T> T proxy(final Class<T> type, final InvocationHandler handler) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
    }

    private static Object call(final Object target, final Method method, final Object[] arguments) throws Throwable {
        try {
            return method.invoke(target, arguments);
        } catch (final InvocationTargetException thrown) {
            throw thrown.getCause();
        }
    }
}
