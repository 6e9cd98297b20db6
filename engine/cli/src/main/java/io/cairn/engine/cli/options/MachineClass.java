package io.cairn.engine.cli.options;

import io.cairn.engine.cli.command.CliFailure;
import io.cairn.fsm.StateMachine;

import java.io.File;
import java.lang.reflect.Constructor;
import java.lang.reflect.InvocationTargetException;
import java.net.MalformedURLException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/**
 * Loads a state machine by class name. The class implements {@link StateMachine}, or is a {@link Supplier} of one if the machine's constructor needs
 * arguments.
 */
public final class MachineClass {
    private MachineClass() {
    }

    /**
     * Loads the class and returns a factory of state machines.
     *
     * @param classPath additional jars and directories to search; may be null.
     * @throws CliFailure if the class is missing or unsuitable.
     */
    public static Supplier<StateMachine> load(final String className, final String classPath) {
        return load(className, classPath, loader(classPath));
    }

    /** Returns a loader of Cairn's classes and of those on a class path, which may be null. */
    public static ClassLoader loader(final String classPath) {
        return classPath == null ? MachineClass.class.getClassLoader() : new URLClassLoader(urls(classPath), MachineClass.class.getClassLoader());
    }

    /** Like {@link #load(String, String)}, with the {@link #loader} of that class path. */
    public static Supplier<StateMachine> load(final String className, final String classPath, final ClassLoader loader) {
        final Constructor<?> constructor;
        try {
            final Class<?> found = Class.forName(className, true, loader);
            if (!StateMachine.class.isAssignableFrom(found) && !Supplier.class.isAssignableFrom(found)) {
                throw new CliFailure(className + " is neither a " + StateMachine.class.getName() + " nor a Supplier of one");
            }
            constructor = found.getDeclaredConstructor();
            constructor.setAccessible(true);
        } catch (final ClassNotFoundException ex) {
            throw new CliFailure("no class " + className + (classPath == null ? "; name its jars with --class-path" : " in " + classPath));
        } catch (final NoSuchMethodException ex) {
            throw new CliFailure(className + " has no constructor without arguments: name a Supplier that makes it");
        } catch (final LinkageError ex) {
            throw new CliFailure(className + " cannot be loaded: " + ex);
        }
        return () -> newMachine(constructor);
    }

    private static StateMachine newMachine(final Constructor<?> constructor) {
        try {
            final Object made = constructor.newInstance();
            final Object machine = made instanceof Supplier<?> supplier ? supplier.get() : made;
            if (machine instanceof StateMachine stateMachine) {
                return stateMachine;
            }
            throw new CliFailure(constructor.getDeclaringClass().getName() + " gave no state machine: " + machine);
        } catch (final InvocationTargetException ex) {
            throw new CliFailure(constructor.getDeclaringClass().getName() + " cannot be made: " + ex.getCause());
        } catch (final InstantiationException | IllegalAccessException ex) {
            throw new CliFailure(constructor.getDeclaringClass().getName() + " cannot be made: " + ex);
        }
    }

    private static URL[] urls(final String classPath) {
        final List<URL> urls = new ArrayList<>();
        for (final String entry : classPath.split(File.pathSeparator)) {
            final Path path = Path.of(entry);
            if (!Files.exists(path)) {
                throw new CliFailure("--class-path: no file or directory " + entry);
            }
            try {
                urls.add(path.toUri().toURL());
            } catch (final MalformedURLException ex) {
                throw new CliFailure("--class-path: " + entry + ": " + ex.getMessage());
            }
        }
        return urls.toArray(new URL[0]);
    }
}
