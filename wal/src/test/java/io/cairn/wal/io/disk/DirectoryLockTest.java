package io.cairn.wal.io.disk;

import io.cairn.wal.io.MappedStorageIo;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageIo;
import io.cairn.wal.io.system.PosixMemory;
import org.agrona.CloseHelper;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.lang.reflect.InvocationTargetException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** The lock between real processes, with and without native code. Earlier releases take the lock of {@code FileChannel}, as "posix" does here. */
@Tag("full")
@Timeout(120)
final class DirectoryLockTest {
    private static final String TAKEN = "taken";
    private static final String REFUSED = "refused";

    @TempDir
    private Path dir;
    private final StorageIo io = new MappedStorageIo();
    private final List<Process> processes = new ArrayList<>();

    @AfterEach
    void endProcesses() {
        processes.forEach(Process::destroyForcibly);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldStayLockedWhenTheHolderReadsTheLockFile(final boolean isNative) throws IOException {
        final Other holder = new Other(isNative);
        assertEquals(TAKEN, holder.ask("lock"));
        holder.ask("read");

        assertEquals(Long.toString(holder.process.pid()), io.lockHolder(dir));
        final StorageException refusal = assertThrows(StorageException.class, () -> io.lock(dir));
        assertTrue(refusal.getMessage().contains("in use by process " + holder.process.pid() + ";"), refusal.getMessage());
        assertEquals(REFUSED, new Other(false).ask("lock"));
        assertEquals(REFUSED, holder.ask("lock"));

        holder.ask("unlock");
        assertNull(io.lockHolder(dir));
        io.lock(dir).close();
        assertEquals(TAKEN, holder.ask("lock"));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldOpenACopyAndTheDirectoryOfAKilledHolderWhoseChildLives(final boolean isNative) throws IOException, InterruptedException {
        final Other holder = new Other(isNative);
        assertEquals(TAKEN, holder.ask("lock"));
        final ProcessHandle child = ProcessHandle.of(Long.parseLong(holder.ask("spawn"))).orElseThrow();
        try {
            final Path copy = Files.createDirectory(dir.resolve("copy"));
            Files.copy(lockFile(dir), lockFile(copy));
            io.lock(copy).close();

            holder.process.destroyForcibly().waitFor();
            assertTrue(child.isAlive());
            io.lock(dir).close();
        } finally {
            child.destroyForcibly();
        }
    }

    @Test
    void shouldIgnoreARecordWhenItsHolderIsNotTheProcessThatHasItsIdNow() throws IOException {
        final Other holder = new Other(false);
        holder.ask("lock");
        holder.ask("read");
        final String text = Files.readString(lockFile(dir));
        final String[] fields = text.lines().toList().get(1).split(" ");

        Files.writeString(lockFile(dir), text.replace(fields[1] + " " + fields[2], fields[1] + " 1"));
        assertNull(io.lockHolder(dir), "another start time");
        Files.writeString(lockFile(dir), text.replace(fields[4], "another-boot"));
        assertNull(io.lockHolder(dir), "another boot");
        Files.writeString(lockFile(dir), text);
        assertEquals(fields[1], io.lockHolder(dir));
        holder.ask("unlock");
        Files.writeString(lockFile(dir), text);
        assertNull(io.lockHolder(dir), "the holder has closed the file");
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldExcludeAndBeExcludedByEarlierReleases(final boolean isNative) throws IOException {
        final Other current = new Other(isNative);
        final Other earlier = new Other(true);
        assertEquals(TAKEN, current.ask("lock"));
        assertEquals(REFUSED, earlier.ask("posix"));
        current.ask("unlock");
        assertEquals(TAKEN, earlier.ask("posix"));
        assertEquals(REFUSED, current.ask("lock"));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldKeepTheLockWhenAnotherClassLoaderIsRefused(final boolean isNative) throws IOException {
        final Other holder = new Other(isNative);
        final Other earlier = new Other(true);
        for (final String first : List.of("lock", "posix")) {
            assertEquals(TAKEN, holder.ask(first));
            assertEquals(REFUSED, holder.ask("lock-in-loader"));
            assertEquals(REFUSED, holder.ask("lock"));
            assertEquals(REFUSED, earlier.ask("posix"));
            holder.ask("unlock");
        }
        assertEquals(TAKEN, holder.ask("lock-in-loader"));
    }

    @Test
    void shouldSayThatThisProcessHoldsTheLockAlsoByAnotherPath(@TempDir final Path elsewhere) throws IOException {
        final MappedStorageIo storageIo = new MappedStorageIo();
        final Path link = Files.createSymbolicLink(elsewhere.resolve("link"), dir);
        final AutoCloseable held = storageIo.lock(dir);
        try {
            for (final Executable open : List.<Executable>of(() -> storageIo.lock(link), () -> storageIo.lockShared(link))) {
                final String message = assertThrows(StorageException.class, open).getMessage();
                assertTrue(message.contains(", which is this one; close whatever opened it here, or "), message);
            }
        } finally {
            CloseHelper.close(held);
        }
    }

    @Test
    void shouldLoadNativeCodeWhenTheFirstLockIsInterrupted() throws IOException {
        // The constructor checks that native code is available afterwards.
        assertEquals(TAKEN, new Other(true, "-Dinterrupted=true").ask("lock"));
    }

    @Test
    void shouldLoadNativeCodeInALocaleWithOtherDigits() throws IOException {
        assertEquals(TAKEN, new Other(true, "-Duser.language=ar", "-Duser.country=EG").ask("lock"));
    }

    private static Path lockFile(final Path directory) {
        return directory.resolve(MappedStorageIo.LOCK_FILE_NAME);
    }

    private final class Other {
        private final Process process;
        private final PrintStream commands;
        private final BufferedReader answers;

        Other(final boolean isNative, final String... options) throws IOException {
            final List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(), "-Xmx64m", "-XX:TieredStopAtLevel=1",
                "--add-exports", "java.base/jdk.internal.misc=ALL-UNNAMED", "-cp", System.getProperty("java.class.path")));
            if (!isNative) {
                command.add("-Djffi.extract.dir=" + dir.resolve("missing"));
            }
            command.addAll(List.of(options));
            command.addAll(List.of(Program.class.getName(), dir.toString()));
            process = new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.DISCARD).start();
            processes.add(process);
            commands = new PrintStream(process.getOutputStream(), true, StandardCharsets.UTF_8);
            answers = process.inputReader(StandardCharsets.UTF_8);
            assertEquals(Boolean.toString(isNative), ask("native"));
        }

        String ask(final String command) throws IOException {
            commands.println(command);
            return answers.readLine();
        }
    }

    /** Answers each line of its input with one. */
    static final class Program {
        private final Path dir;
        private final ClassLoader loader;
        private AutoCloseable held;

        private Program(final Path dir) throws IOException {
            this.dir = dir;
            final List<URL> urls = new ArrayList<>();
            for (final String entry : System.getProperty("java.class.path").split(File.pathSeparator)) {
                urls.add(Path.of(entry).toUri().toURL());
            }
            loader = new URLClassLoader(urls.toArray(URL[]::new), ClassLoader.getPlatformClassLoader());
        }

        public static void main(final String[] args) throws Exception {
            final Program program = new Program(Path.of(args[0]));
            if (Boolean.getBoolean("interrupted")) {
                Thread.currentThread().interrupt();
                new MappedStorageIo().lock(program.dir).close();
                Thread.interrupted();
            }
            final BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
            for (String command = in.readLine(); command != null; command = in.readLine()) {
                System.out.println(program.run(command));
            }
        }

        private Object run(final String command) throws Exception {
            return switch (command) {
                case "native" -> PosixMemory.isAvailable();
                case "lock" -> lock(Program.class.getClassLoader());
                case "lock-in-loader" -> lock(loader);
                case "posix" -> lockAsEarlierRelease();
                case "read" -> Files.readAllBytes(lockFile(dir)).length;
                case "spawn" -> new ProcessBuilder("sleep", "120").start().pid();
                case "unlock" -> {
                    held.close();
                    yield "";
                }
                default -> throw new IllegalArgumentException(command);
            };
        }

        private String lock(final ClassLoader from) throws ReflectiveOperationException {
            final Class<?> type = from.loadClass(MappedStorageIo.class.getName());
            try {
                held = (AutoCloseable)type.getMethod("lock", Path.class).invoke(type.getConstructor().newInstance(), dir);
                return TAKEN;
            } catch (final InvocationTargetException ex) {
                return String.valueOf(ex.getCause().getMessage()).contains("is in use by process") ? REFUSED : ex.getCause().toString();
            }
        }

        private String lockAsEarlierRelease() throws IOException {
            final FileChannel channel = FileChannel.open(lockFile(dir), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
            if (channel.tryLock() == null) {
                channel.close();
                return REFUSED;
            }
            held = channel;
            return TAKEN;
        }
    }
}
