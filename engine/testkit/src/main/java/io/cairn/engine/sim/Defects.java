package io.cairn.engine.sim;

import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.IOException;
import java.io.OutputStream;
import java.io.StringWriter;
import java.lang.reflect.Method;
import java.net.MalformedURLException;
import java.net.URI;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeoutException;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import javax.tools.FileObject;
import javax.tools.ForwardingJavaFileManager;
import javax.tools.JavaCompiler;
import javax.tools.JavaFileManager;
import javax.tools.JavaFileObject;
import javax.tools.SimpleJavaFileObject;
import javax.tools.StandardJavaFileManager;
import javax.tools.ToolProvider;

/**
 * Mutation testing for the simulator. It compiles the source file that a {@link Defect} modifies in memory, loads the product with the mutated
 * classes in a new class loader, and runs seeds until one catches the defect: it fails with the mutation, and passes without it. Production code
 * needs no switches or hooks for this. Thread-safe.
 */
final class Defects {
    private static final int THREADS = 2;
    /** Processor time. The longest seeds take about ten seconds. */
    private static final Duration SEED_TIME_MAX = Duration.ofMinutes(3);
    private static final Pattern MODULE = Pattern.compile("<module>([^<]+)</module>");

    private final Path root;
    private final BiFunction<Long, Reduction, String> control;
    /** The control runs that have passed. Many defects are caught by the same seed. */
    private final Set<Run> passed = ConcurrentHashMap.newKeySet();

    private record Run(long seed, Reduction reduction) {
    }

    /** @param root the repository's root directory, from which the sources are read. */
    Defects(final Path root) {
        this(root, (seed, reduction) -> Simulate.failure(seed, reduction.without(), reduction.timers()));
    }

    /** @param control runs a seed without any defect, as {@link Simulate#failure(long, Set)} does. */
    Defects(final Path root, final BiFunction<Long, Reduction, String> control) {
        this.root = root;
        this.control = control;
    }

    /** A file manager that keeps the compiler's class files in memory. */
    private static final class Output extends ForwardingJavaFileManager<JavaFileManager> {
        private final Map<String, ByteArrayOutputStream> classes = new HashMap<>();

        Output(final JavaFileManager files) {
            super(files);
        }

        @Override
        public JavaFileObject getJavaFileForOutput(
            final Location location, final String name, final JavaFileObject.Kind kind, final FileObject sibling) {
            return new SimpleJavaFileObject(URI.create("memory:///" + name.replace('.', '/') + kind.extension), kind) {
                @Override
                public OutputStream openOutputStream() {
                    final ByteArrayOutputStream bytes = new ByteArrayOutputStream();
                    classes.put(name, bytes);
                    return bytes;
                }
            };
        }
    }

    /** Loads a fresh copy of all Cairn classes for one defect, using the mutated version of a class if there is one. */
    private static final class MutantLoader extends URLClassLoader {
        private final Map<String, ByteArrayOutputStream> mutants;

        MutantLoader(final Map<String, ByteArrayOutputStream> mutants, final URL[] urls, final ClassLoader parent) {
            super(urls, parent);
            this.mutants = mutants;
        }

        @Override
        protected Class<?> findClass(final String name) throws ClassNotFoundException {
            final ByteArrayOutputStream mutant = mutants.get(name);
            return mutant == null ? super.findClass(name) : defineClass(name, mutant.toByteArray(), 0, mutant.size());
        }

        @Override
        protected Class<?> loadClass(final String name, final boolean resolve) throws ClassNotFoundException {
            synchronized (getClassLoadingLock(name)) {
                Class<?> loaded = findLoadedClass(name);
                if (loaded == null) {
                    loaded = name.startsWith("io.cairn.") ? findClass(name) : super.loadClass(name, false);
                }
                if (resolve) {
                    resolveClass(loaded);
                }
                return loaded;
            }
        }
    }

    /**
     * The result of running seeds against one defect.
     *
     * @param seed the first seed that caught the defect; 0 if none did.
     * @param tried the number of seeds that were run.
     * @param failure the first line of the failure message.
     */
    record Caught(Defect defect, int seed, int tried, String failure, double seconds) {
        private static final int SHOWN_MAX = 110;

        boolean isCaught() {
            return seed > 0;
        }

        @Override
        public String toString() {
            return String.format(Locale.ROOT, "%-58s %-13s %3d tried %6.1f s  %s", defect.name(), isCaught() ? "seed " + seed : "NOT CAUGHT", tried,
                seconds, failure.substring(0, Math.min(SHOWN_MAX, failure.length())));
        }
    }

    /** Returns the root of the repository that contains the working directory. */
    static Path findRoot() {
        Path path = Path.of("").toAbsolutePath();
        while (path != null && !Files.isDirectory(path.resolve("engine/core/src/main/java"))) {
            path = path.getParent();
        }
        if (path == null) {
            throw new IllegalStateException("not inside a repository: the sources of the product are needed to change them");
        }
        return path;
    }

    private Path file(final Defect defect) throws IOException {
        return MODULE.matcher(Files.readString(root.resolve("pom.xml"))).results()
            .map(module -> root.resolve(module.group(1)).resolve("src/main/java").resolve(defect.source())).filter(Files::exists).findFirst()
            .orElseThrow(() -> new IllegalStateException(defect.name() + ": no module in " + root + " has " + defect.source()));
    }

    /** Returns the text of the defect's source file with the mutation applied. */
    String mutated(final Defect defect) throws IOException {
        final String text = Files.readString(file(defect));
        final int at = text.indexOf(defect.from());
        if (at < 0 || text.indexOf(defect.from(), at + 1) >= 0) {
            throw new IllegalStateException(defect.name() + ": its text does not stand exactly once in " + file(defect));
        }
        return text.substring(0, at) + defect.to() + text.substring(at + defect.from().length());
    }

    /**
     * Runs seeds against several defects, two at a time.
     *
     * @param said receives the result for each defect, in any order.
     * @return true if every defect was caught.
     */
    boolean hunt(final List<Defect> defects, final Consumer<Caught> said) {
        final ExecutorService hunters = Executors.newFixedThreadPool(THREADS);
        try {
            final List<Future<Caught>> hunts = new ArrayList<>();
            for (final Defect defect : defects) {
                hunts.add(hunters.submit(() -> {
                    final Caught caught = hunt(defect);
                    said.accept(caught);
                    return caught;
                }));
            }
            boolean isEachCaught = true;
            for (final Future<Caught> hunt : hunts) {
                isEachCaught &= hunt.get().isCaught();
            }
            return isEachCaught;
        } catch (final ExecutionException ex) {
            throw new IllegalStateException(ex.getCause());
        } catch (final InterruptedException ex) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(ex);
        } finally {
            hunters.shutdownNow();
        }
    }

    /**
     * Runs seeds against one defect, starting at its first seed, until one fails or the defect's seed limit is reached. A seed that also fails
     * without the defect ends the search without a catch, because it shows a real bug that a later catch would hide.
     */
    Caught hunt(final Defect defect) throws IOException, ReflectiveOperationException {
        return hunt(defect, SEED_TIME_MAX);
    }

    /** A seed that the defect sends into an endless loop ends the search without a catch, because no check has found anything. */
    Caught hunt(final Defect defect, final Duration seedTimeMax) throws IOException, ReflectiveOperationException {
        final long startNs = System.nanoTime();
        try (URLClassLoader loader = load(defect)) {
            final Method simulate = loader.loadClass(Simulate.class.getName()).getDeclaredMethod("failure", long.class, Set.class, boolean.class);
            simulate.setAccessible(true);
            int tried = 0;
            for (int seed = defect.firstSeed(); tried < defect.seedsMax(); seed++) {
                if (!defect.where().test(FaultMix.forSeed(seed, defect.reduction()))) {
                    continue;
                }
                tried++;
                final Object[] arguments = {(long)seed, defect.reduction().without(), defect.reduction().timers()};
                final String failure;
                try {
                    failure = (String)BoundedRun.call(() -> simulate.invoke(null, arguments), seedTimeMax);
                } catch (final TimeoutException endless) {
                    final String remedy = "seed " + seed + " does not end with the defect; start at a later one";
                    return new Caught(defect, 0, tried, remedy, (System.nanoTime() - startNs) / 1e9);
                }
                if (failure != null) {
                    final String controlFailure = runControl(new Run(seed, defect.reduction()));
                    final boolean isCaught = controlFailure == null;
                    final String shown = isCaught ? failure : "fails without the defect too: " + controlFailure;
                    return new Caught(defect, isCaught ? seed : 0, tried, shown.lines().findFirst().orElse(""), (System.nanoTime() - startNs) / 1e9);
                }
            }
        }
        return new Caught(defect, 0, defect.seedsMax(), "", (System.nanoTime() - startNs) / 1e9);
    }

    /** Returns the failure of a run without any defect, or null if it passes. */
    private String runControl(final Run run) {
        final String failure = passed.contains(run) ? null : control.apply(run.seed(), run.reduction());
        if (failure == null) {
            passed.add(run);
        }
        return failure;
    }

    /** Returns a class loader for a copy of the product that contains the defect. */
    URLClassLoader load(final Defect defect) throws IOException {
        return new MutantLoader(compile(defect), urls(), Defects.class.getClassLoader());
    }

    private Map<String, ByteArrayOutputStream> compile(final Defect defect) throws IOException {
        final String text = mutated(defect);
        final JavaFileObject source = new SimpleJavaFileObject(file(defect).toUri(), JavaFileObject.Kind.SOURCE) {
            @Override
            public CharSequence getCharContent(final boolean ignoreEncodingErrors) {
                return text;
            }
        };
        final JavaCompiler compiler = ToolProvider.getSystemJavaCompiler();
        final StringWriter said = new StringWriter();
        final List<String> options = List.of("-proc:none", "-nowarn", "--release", "17", "-cp", System.getProperty("java.class.path"));
        try (StandardJavaFileManager files = compiler.getStandardFileManager(null, null, null); Output output = new Output(files)) {
            if (!compiler.getTask(said, output, null, options, null, List.of(source)).call()) {
                throw new IllegalStateException(defect.name() + " does not compile: " + said);
            }
            return output.classes;
        }
    }

    private static URL[] urls() throws MalformedURLException {
        final List<URL> urls = new ArrayList<>();
        for (final String entry : System.getProperty("java.class.path").split(File.pathSeparator)) {
            urls.add(Path.of(entry).toUri().toURL());
        }
        return urls.toArray(new URL[0]);
    }
}
