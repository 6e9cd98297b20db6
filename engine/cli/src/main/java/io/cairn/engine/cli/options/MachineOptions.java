package io.cairn.engine.cli.options;

import io.cairn.engine.EngineContext;
import io.cairn.engine.cli.command.CliFailure;
import io.cairn.engine.config.ConfigKeys;
import io.cairn.engine.storage.NodeStorage;
import io.cairn.engine.storage.StoredMachine;
import io.cairn.fsm.StateMachine;
import io.cairn.wal.io.MappedStorageIo;
import picocli.CommandLine;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Supplier;

/**
 * The options {@code --machine}, {@code --class-path} and {@code --machine-name}, shared by the commands that run a data directory's state machine.
 */
public final class MachineOptions {
    /** The name of the built-in key-value state machine. */
    public static final String KEY_VALUE = "key-value";

    @Option(names = "--machine", paramLabel = "CLASS",
        description = "A class that implements io.cairn.fsm.StateMachine, or a Supplier of one (default: the built-in key-value machine).")
    public String className;

    @Option(names = "--class-path", paramLabel = "JARS", description = "Class path of that class: jars and directories, separated as for java -cp.")
    public String classPath;

    @Option(names = "--machine-name", paramLabel = "NAME",
        description = "Name of that machine, as in EngineContext.stateMachine; a directory of another is refused (default: the name that the "
            + "directory has, or for a new one the class's simple name).")
    public String name;

    /** Returns the name of the first of these options that was given, or null if none was. */
    public String firstGivenOption() {
        return className != null ? "--machine" : classPath != null ? "--class-path" : name != null ? "--machine-name" : null;
    }

    public void check(final CommandLine command) {
        if (className == null && firstGivenOption() != null) {
            throw new ParameterException(command, firstGivenOption() + " is for a custom state machine: name it with --machine");
        }
    }

    /** Returns an engine context that runs the selected state machine in the directory. */
    public EngineContext context(final Path dir, final ConfigurationOptions configuration) {
        final EngineContext context = configuration.context(dir);
        final String stored = storedName(dir, configuration);
        if (className == null && stored != null) {
            throw new CliFailure(
                "the directory " + dir + " belongs to the state machine '" + stored + "': name its class with --machine and --class-path");
        }
        if (className == null) {
            return context;
        }
        final Supplier<StateMachine> supplier = MachineClass.load(className, classPath);
        return context.stateMachine(name != null ? name : stored != null ? stored : className.replaceFirst(".*[.$]", ""), supplier);
    }

    /** Returns the name of the custom state machine that the directory belongs to, or null if it is new or uses the built-in one. */
    private static String storedName(final Path dir, final ConfigurationOptions configuration) {
        final Path snapshots = configuration.conclude().directory(ConfigKeys.SNAPSHOT_DIR, dir.resolve(NodeStorage.SNAPSHOT_DIRECTORY));
        final String stored = Files.isDirectory(dir) ? StoredMachine.nameOf(new MappedStorageIo(), dir, snapshots) : null;
        return KEY_VALUE.equals(stored) ? null : stored;
    }
}
