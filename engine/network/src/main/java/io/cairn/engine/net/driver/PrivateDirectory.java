package io.cairn.engine.net.driver;

import io.aeron.CommonContext;
import io.aeron.driver.MediaDriver;
import io.cairn.engine.client.EngineException;
import io.cairn.wal.io.disk.FileRefusal;
import io.cairn.wal.platform.PrivateFiles;

import java.io.File;
import java.io.IOException;
import java.lang.reflect.Field;
import java.lang.reflect.InaccessibleObjectException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Makes an embedded driver create its directory for its owner alone, because keys and values pass through the files in it. The directory cannot be
 * prepared: a driver deletes it at launch, and creates it again with {@link File#mkdirs}. So the driver is given a file that overrides that method.
 */
final class PrivateDirectory extends File {
    private static final long serialVersionUID = 1L;

    private PrivateDirectory(final File directory) {
        super(directory.getPath());
    }

    /** Call this once the directory is named, and before the driver is launched. Aeron has no setter, so this uses reflection. */
    static void install(final MediaDriver.Context context) {
        final File directory = context.concludeAeronDirectory().aeronDirectory();
        try {
            final Field field = CommonContext.class.getDeclaredField("aeronDirectory");
            field.setAccessible(true);
            field.set(context, new PrivateDirectory(directory));
        } catch (final ReflectiveOperationException | InaccessibleObjectException ex) {
            throw new EngineException(directory + ": cannot be hidden from other users; put the supported Aeron version on the class path", ex);
        }
    }

    @Override
    public boolean mkdirs() {
        final Path path = toPath();
        try {
            Files.createDirectories(path.getParent(), PrivateFiles.directoryAttributes(path));
            Files.createDirectory(path, PrivateFiles.directoryAttributes(path));
            return true;
        } catch (final IOException ex) {
            throw new EngineException(path + ": the media driver's directory cannot be created: " + FileRefusal.reason(path, ex), ex);
        }
    }
}
