package io.cairn.bench.peers.cli;

import io.cairn.bench.cli.BenchException;
import io.cairn.bench.cli.Converters;
import io.cairn.bench.cli.DataOptions;
import io.cairn.bench.workload.SharedMachine;
import io.cairn.bench.workload.Workload;
import io.cairn.engine.cli.options.MachineClass;
import io.cairn.fsm.StateMachine;
import picocli.CommandLine;
import picocli.CommandLine.Option;

import java.lang.reflect.Constructor;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.LongFunction;
import java.util.function.Supplier;

/** The options of {@code cairn-bench run} for a custom state machine, and the loading of its classes. */
final class RunMachine {
    private static final List<String> OWN_OPTIONS = List.of("--machine", "--class-path", "--queries", "--query-percent", "--load");
    private static final List<String> KEY_VALUE_OPTIONS = List.of("--keys", "--peers", "--print");

    @Option(names = "--machine", paramLabel = "CLASS", description = "Embed this StateMachine, or Supplier of one, instead of the key-value store.")
    private String machineClass;

    @Option(names = "--commands", paramLabel = "CLASS",
        description = "Instead of a workload file: a LongFunction<byte[]> that makes command 0, 1, 2 and so on. Each thread has an instance. "
            + "With --cluster, the commands change that cluster's state for good.")
    private String commandsClass;

    @Option(names = "--queries", paramLabel = "CLASS", description = "The same for queries (default: none).")
    private String queriesClass;

    @Option(names = "--query-percent", paramLabel = "N", defaultValue = "50", description = "Their share of the calls (default: ${DEFAULT-VALUE}).")
    private int queryPercent;

    @Option(names = "--load", paramLabel = "N", converter = Converters.Count.class,
        description = "Send the first N commands in order and unmeasured, to set up the state (default: none).")
    private long loadCount;

    @Option(names = "--class-path", paramLabel = "JARS", description = "Jars and directories with those classes, separated as for java -cp.")
    private String classPath;

    private ClassLoader loader;

    boolean isSelected() {
        return commandsClass != null;
    }

    /** Rejects options that contradict each other or would be ignored. */
    void check(final CommandLine commandLine, final boolean isRemote) {
        final CommandLine.ParseResult given = commandLine.getParseResult();
        for (final String option : isSelected() ? KEY_VALUE_OPTIONS : OWN_OPTIONS) {
            DataOptions.require(commandLine, !given.hasMatchedOption(option),
                option + (isSelected() ? " is for a workload file, not for --commands" : " needs a generator of commands: name it with --commands"));
        }
        DataOptions.require(commandLine, !isSelected() || isRemote || machineClass != null, "--commands needs --machine or --cluster");
        DataOptions.require(commandLine, !isRemote || machineClass == null, "--machine is for an embedded Cairn: a cluster runs its own");
        DataOptions.require(commandLine, queriesClass != null || !given.hasMatchedOption("--query-percent"), "--query-percent needs --queries");
        DataOptions.require(commandLine, queryPercent >= 0 && queryPercent <= 100, "--query-percent takes 0 to 100");
    }

    Workload workload() {
        return Workload.ofMachine(commandsClass, queriesClass == null ? 0 : queryPercent);
    }

    /** Returns the options that a report must record besides the workload. */
    Map<String, Object> settings() {
        final Map<String, Object> settings = new LinkedHashMap<>();
        settings.put("machine", machineClass);
        settings.put("queries", queriesClass);
        settings.put("load", loadCount == 0 ? null : loadCount);
        settings.values().removeIf(Objects::isNull);
        return settings;
    }

    Supplier<StateMachine> supplier() {
        return MachineClass.load(machineClass, classPath, loader());
    }

    SharedMachine.Requests requests() {
        return new SharedMachine.Requests(generators(commandsClass), queriesClass == null ? null : generators(queriesClass), loadCount);
    }

    private ClassLoader loader() {
        loader = loader == null ? MachineClass.loader(classPath) : loader;
        return loader;
    }

    private Supplier<LongFunction<byte[]>> generators(final String className) {
        // Make one now, so that a mistake is reported before the benchmark starts.
        newGenerator(className);
        return () -> newGenerator(className);
    }

    private LongFunction<byte[]> newGenerator(final String className) {
        try {
            final Class<?> type = Class.forName(className, true, loader());
            if (!LongFunction.class.isAssignableFrom(type)) {
                throw new BenchException(className + " is no generator: it must implement java.util.function.LongFunction<byte[]>");
            }
            final Constructor<?> constructor = type.getDeclaredConstructor();
            constructor.setAccessible(true);
            final LongFunction<?> generator = (LongFunction<?>) constructor.newInstance();
            return number -> {
                if (generator.apply(number) instanceof final byte[] request) {
                    return request;
                }
                throw new BenchException(className + " gave no byte array for request " + number);
            };
        } catch (final ClassNotFoundException ex) {
            throw new BenchException("no class " + className + (classPath == null ? "; name its jars with --class-path" : " in " + classPath));
        } catch (final NoSuchMethodException ex) {
            throw new BenchException(className + " needs a constructor without arguments");
        } catch (final ReflectiveOperationException | LinkageError ex) {
            throw new BenchException(className + " cannot be made: " + (ex.getCause() == null ? ex : ex.getCause()));
        }
    }
}
