package io.cairn.engine;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaField;
import com.tngtech.archunit.core.domain.JavaModifier;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.core.importer.Location;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchCondition;
import com.tngtech.archunit.lang.ArchRule;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.Bytes;
import io.cairn.fsm.ChangeDetails;
import io.cairn.fsm.KeyValueBatch;
import io.cairn.fsm.KeyValueCommands;
import io.cairn.fsm.Limits;
import io.cairn.fsm.LogEntry;
import io.cairn.fsm.Reply;
import io.cairn.fsm.ScanRange;
import io.cairn.snapshot.SnapshotException;
import io.cairn.snapshot.SnapshotFile;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.wal.io.Advice;
import io.cairn.wal.io.DirectoryLock;
import io.cairn.wal.io.MappedRegion;
import io.cairn.wal.io.OpenMode;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageFile;
import io.cairn.wal.io.StorageIo;

import java.io.PrintStream;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;

import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaAccess.Predicates.target;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.belongToAnyOf;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.type;
import static com.tngtech.archunit.core.domain.properties.HasName.Predicates.name;
import static com.tngtech.archunit.core.domain.properties.HasName.Predicates.nameMatching;
import static com.tngtech.archunit.core.domain.properties.HasOwner.Predicates.With.owner;
import static com.tngtech.archunit.lang.conditions.ArchConditions.callCodeUnitWhere;
import static com.tngtech.archunit.lang.conditions.ArchConditions.callMethod;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.fields;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noMembers;
import static com.tngtech.archunit.library.Architectures.layeredArchitecture;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

/**
 * The plan of the house, judged on compiled classes. Which module may see which is also judged by the build itself; here the finer arrows are.
 */
@AnalyzeClasses(packages = "io.cairn", importOptions = HouseTest.WithoutTests.class)
final class HouseTest {
    private static final String GENERATED = "io.cairn..codec..";
    /** The types of the packages store, write and catalog that other modules may use, with their nested types and arrays. */
    private static final String SNAPSHOT_FRONT_DOOR = ".*\\.(ArenaFactory|LoadedSnapshot|CacheBudget|PageCache|ReadPace|RestoreReport|" +
        "VerifiedSnapshots|Snapshot(Archive|Context|Damage|Finding|Holds?|Installer|Lease|Request|Store|Upkeep|Verifier|Writer))([$;].*)?";

    /** The tests of other modules come as directories from {@code mvn test} and as jars from {@code mvn verify}. */
    static final class WithoutTests implements ImportOption {
        private final ImportOption directories = new DoNotIncludeTests();

        @Override
        public boolean includes(final Location location) {
            return directories.includes(location) && !location.contains("-tests.jar");
        }
    }

    private HouseTest() {
    }

    @ArchTest
    static final ArchRule WAL_KNOWS_NO_OTHER_ROOM = noClasses().that().resideInAPackage("io.cairn.wal..")
        .should().dependOnClassesThat().resideInAnyPackage("io.cairn.fsm..", "io.cairn.snapshot..", "io.cairn.engine..");

    @ArchTest
    static final ArchRule FSM_KNOWS_NO_OTHER_ROOM = noClasses().that().resideInAPackage("io.cairn.fsm..")
        .should().dependOnClassesThat().resideInAnyPackage("io.cairn.wal..", "io.cairn.snapshot..", "io.cairn.engine..");

    @ArchTest
    static final ArchRule SNAPSHOT_KNOWS_FSM_AND_THE_FILE_PORT_ONLY = noClasses().that().resideInAPackage("io.cairn.snapshot..")
        .should().dependOnClassesThat(resideInAPackage("io.cairn.engine..")
            .or(resideInAPackage("io.cairn.wal..").and(not(resideInAPackage("io.cairn.wal.io..")))));

    @ArchTest
    static final ArchRule SNAPSHOTS_ARE_USED_BY_THEIR_FRONT_DOOR = noClasses()
        // The simulator damages single page records, so it knows the format.
        .that().resideOutsideOfPackages("io.cairn.snapshot..", "io.cairn.engine.sim..")
        .should().dependOnClassesThat(resideInAPackage("io.cairn.snapshot..")
            .and(not(resideInAnyPackage("io.cairn.snapshot", "io.cairn.snapshot.plan", "io.cairn.snapshot.pace",
                "io.cairn.snapshot.sort")))
            .and(not(nameMatching(SNAPSHOT_FRONT_DOOR))));

    /**
     * A documented type cannot move, so the internals that it uses may name it, as {@code client.typed} names the public types of its parent.
     * The other subpackages may name only the listed types of their parent, which they are built on.
     */
    @ArchTest
    static final ArchRule PACKAGES_HAVE_NO_CYCLES = slices().matching("io.cairn.(**)").should().beFreeOfCycles()
        .ignoreDependency(resideInAPackage("io.cairn.engine.client.typed"), resideInAPackage("io.cairn.engine.client"))
        .ignoreDependency(resideInAnyPackage("io.cairn.wal.io.system", "io.cairn.wal.io.disk"), belongToAnyOf(
            Advice.class, DirectoryLock.class, MappedRegion.class, OpenMode.class, StorageException.class, StorageFile.class, StorageIo.class))
        .ignoreDependency(resideInAnyPackage("io.cairn.snapshot.catalog", "io.cairn.snapshot.write", "io.cairn.snapshot.store"), belongToAnyOf(
            SnapshotException.class, SnapshotFile.class, SnapshotManifest.class))
        .ignoreDependency(resideInAnyPackage("io.cairn.fsm.command", "io.cairn.fsm.kv", "io.cairn.fsm.session", "io.cairn.fsm.state"), belongToAnyOf(
            ApplyStatus.class, Bytes.class, ChangeDetails.class, KeyValueBatch.class, KeyValueCommands.class, Limits.class, LogEntry.class,
            Reply.class, ScanRange.class));

    /** Each package counts together with its subpackages. */
    @ArchTest
    static final ArchRule LAYERS_OF_THE_ENGINE_HAVE_NO_CYCLES = slices().matching("io.cairn.engine.(*)..").should().beFreeOfCycles();

    @ArchTest
    static final ArchRule PARTS_OF_A_STORE_DEPEND_ONE_WAY = layeredArchitecture().consideringOnlyDependenciesInLayers()
        .layer("tables").definedBy("io.cairn.engine.embedded")
        .layer("pinned").definedBy("io.cairn.engine.embedded.pinned")
        .layer("call").definedBy("io.cairn.engine.embedded.call")
        .layer("live").definedBy("io.cairn.engine.embedded.live")
        .whereLayer("tables").mayNotBeAccessedByAnyLayer()
        .whereLayer("pinned").mayOnlyBeAccessedByLayers("tables")
        .whereLayer("call").mayOnlyBeAccessedByLayers("tables", "pinned");

    @ArchTest
    static final ArchRule RAFT_SEES_NOTHING_BUT_ITSELF_AND_PURE_VALUES = classes().that().resideInAPackage("io.cairn.engine.raft..")
        .should().onlyDependOnClassesThat().resideInAnyPackage(
            "io.cairn.engine.raft..", "java.lang..", "java.util", "java.util.function", "org.agrona", "org.agrona.collections");

    @ArchTest
    static final ArchRule FSM_DOES_NO_IO_AND_HAS_NO_THREADS = noClasses().that().resideInAPackage("io.cairn.fsm..")
        .should().dependOnClassesThat().resideInAnyPackage(
            "java.nio.channels..", "java.util.concurrent..", "java.net..", "java.time..", "io.aeron..", "java.lang.foreign..");

    @ArchTest
    static final ArchRule FSM_OPENS_NO_FILES = noClasses().that().resideInAPackage("io.cairn.fsm..")
        .should().dependOnClassesThat(belongToAnyOf(
            java.nio.file.Files.class, java.io.File.class, java.io.FileInputStream.class, java.io.FileOutputStream.class,
            java.io.RandomAccessFile.class));

    @ArchTest
    static final ArchRule RAFT_AND_FSM_ARE_DETERMINISTIC = noClasses().that().resideInAnyPackage("io.cairn.engine.raft..", "io.cairn.fsm..")
        .should(dependOnClockOrChance())
        .orShould(callCodeUnitWhere(target(owner(type(Thread.class))).and(not(target(name("onSpinWait"))))
            .as("calls a thread, but for the hint to the processor that a reader's retry gives")))
        .orShould(callMethod(System.class, "nanoTime"))
        .orShould(callMethod(System.class, "currentTimeMillis"))
        .orShould(callMethod(System.class, "identityHashCode", Object.class))
        .orShould(callMethod(Object.class, "hashCode"))
        .orShould(callMethod(Math.class, "random"));

    @ArchTest
    static final ArchRule TRANSACTIONS_REACH_THE_STORE_THROUGH_THEIR_PORT = noClasses().that().resideInAPackage("io.cairn.engine.transaction..")
        .should().dependOnClassesThat(resideInAPackage("io.cairn.engine..")
            .and(not(resideInAnyPackage("io.cairn.engine.transaction..", "io.cairn.engine.client.."))));

    @ArchTest
    static final ArchRule TRANSACTIONS_WAIT_THROUGH_THEIR_SCHEDULER = noClasses().that().resideInAPackage("io.cairn.engine.transaction..")
        .should(dependOnClockOrChance())
        .orShould().dependOnClassesThat(belongToAnyOf(LockSupport.class, ThreadLocalRandom.class))
        .orShould(callCodeUnitWhere(target(owner(resideInAPackage("java..")))
            .and(target(nameMatching("nanoTime|currentTimeMillis|await.*|wait|sleep|yield|completeOnTimeout|orTimeout")))))
        .because("a seed must repeat their runs on virtual time");

    @ArchTest
    static final ArchRule ONLY_TOOLS_SPEAK_ON_THE_CONSOLE = noClasses()
        .that().resideOutsideOfPackages("io.cairn.engine.cli..", "io.cairn.engine.sim..", "io.cairn.bench..")
        .should().accessField(System.class, "out").orShould().accessField(System.class, "err");

    @ArchTest
    static final ArchRule ONE_PACKAGE_CALLS_LOGGERS = noClasses()
        .that().resideOutsideOfPackages("io.cairn.engine.node.events..", "io.cairn.streams..")
        .should().dependOnClassesThat().resideInAPackage("org.slf4j..")
        .because("a logger may block, so it has a thread of its own");

    @ArchTest
    static final ArchRule NOTHING_KNOWS_THE_TOOLS = noClasses()
        .that().resideOutsideOfPackages("io.cairn.engine.cli..", "io.cairn.engine.sim..", "io.cairn.engine.history..", "io.cairn.bench..")
        .should().dependOnClassesThat().resideInAnyPackage(
            "io.cairn.engine.cli..", "io.cairn.engine.sim..", "io.cairn.engine.history..", "picocli..");

    @ArchTest
    static final ArchRule CONFIGURATION_KNOWS_NO_OTHER_ROOM = noClasses().that().resideInAPackage("io.cairn.engine.config..")
        .should().dependOnClassesThat(resideInAPackage("io.cairn..")
            .and(not(resideInAnyPackage("io.cairn.engine.config..", "io.cairn.wal.platform.."))));

    @ArchTest
    static final ArchRule WHAT_CLIENTS_SEE_HIDES_THE_AGENTS = noClasses().that().resideInAPackage("io.cairn.engine.client..")
        .should().dependOnClassesThat(resideInAnyPackage("io.cairn.engine..", "io.cairn.wal..", "io.cairn.snapshot..")
            .and(not(resideInAPackage("io.cairn.engine.client.."))))
        .because("a remote client offers the same interfaces");

    @ArchTest
    static final ArchRule TABLE_REACHES_A_STORE_THROUGH_CLIENT = noClasses().that().resideInAPackage("io.cairn.engine.table..")
        .should().dependOnClassesThat(resideInAPackage("io.cairn.engine..")
            .and(not(resideInAnyPackage("io.cairn.engine.table..", "io.cairn.engine.client.."))))
        .because("embedded, remote and read-only stores share it");

    @ArchTest
    static final ArchRule CLIENTS_KNOW_WHAT_JOINS_THEM_TO_THE_AGENTS_ONLY = noClasses()
        .that().resideInAnyPackage("io.cairn.engine.embedded..", "io.cairn.engine.rpc..")
        .should().dependOnClassesThat(resideInAPackage("io.cairn.engine.pipeline..")
            .and(not(resideInAnyPackage(
                "io.cairn.engine.pipeline.link..", "io.cairn.engine.pipeline.local..", "io.cairn.engine.pipeline.mailbox..",
                "io.cairn.engine.pipeline.report..", "io.cairn.engine.pipeline.signal..", "io.cairn.engine.pipeline.ring..",
                "io.cairn.engine.pipeline.replication.."))));

    @ArchTest
    static final ArchRule NEITHER_END_OF_A_CONNECTION_KNOWS_THE_OTHER = noClasses()
        .that().resideInAnyPackage("io.cairn.engine.rpc.client..", "io.cairn.engine.rpc.protocol..")
        .should().dependOnClassesThat().resideInAPackage("io.cairn.engine.rpc.server..");

    @ArchTest
    static final ArchRule THE_SERVER_DOES_NOT_KNOW_THE_CLIENT = noClasses()
        .that().resideInAnyPackage("io.cairn.engine.rpc.server..", "io.cairn.engine.rpc.protocol..")
        .should().dependOnClassesThat().resideInAPackage("io.cairn.engine.rpc.client..");

    @ArchTest
    static final ArchRule REPLICATION_KNOWS_NO_AGENT = noClasses().that().resideInAPackage("io.cairn.engine.pipeline.replication..")
        .should().dependOnClassesThat().resideInAnyPackage("io.cairn.engine.pipeline", "io.cairn.engine.pipeline.sequencer..",
            "io.cairn.engine.pipeline.applier..", "io.cairn.engine.pipeline.syncer..", "io.cairn.engine.pipeline.snapshotter..");

    @ArchTest
    static final ArchRule ONE_PACKAGE_USES_THE_MEDIA_DRIVER = noClasses()
        .that().resideOutsideOfPackages("io.cairn.engine.net.driver..", "io.cairn.bench..")
        .should().dependOnClassesThat(resideInAPackage("io.aeron.driver..").and(not(name("io.aeron.driver.Configuration"))))
        .because("its classes change between minor versions of Aeron");

    @ArchTest
    static final ArchRule AGENTS_DO_NOT_KNOW_EACH_OTHER = slices()
        .matching("io.cairn.engine.pipeline.(sequencer|applier|syncer|snapshotter)..").should().notDependOnEachOther()
        .because("positions, rings and requests join them, whichever threads they run on");

    @ArchTest
    static final ArchRule THE_OPTIONAL_DATABASE_STAYS_IN_ITS_PACKAGE = noClasses()
        .that().resideOutsideOfPackages("io.cairn.engine.machine..", "io.cairn.bench..")
        .should().dependOnClassesThat().resideInAnyPackage("org.rocksdb..", "io.cairn.engine.machine..");

    @ArchTest
    static final ArchRule EVERY_KEY_OF_THE_CONFIGURATION_IS_READ = fields().that().areDeclaredIn("io.cairn.engine.config.ConfigKeys")
        .and().haveRawType("io.cairn.engine.config.ConfigKey")
        .should(ArchCondition.from(DescribedPredicate.describe(
            "be read outside of the configuration, or by ThreadChoice",
            (final JavaField key) -> key.getAccessesToSelf().stream()
                .anyMatch(access -> !"io.cairn.engine.config".equals(access.getOriginOwner().getPackageName()) ||
                    "ThreadChoice".equals(access.getOriginOwner().getSimpleName())))))
        .because("a key without effect is a promise that nobody keeps");

    @ArchTest
    static final ArchRule NO_CLASS_IS_DEPRECATED = noClasses().that().resideOutsideOfPackage(GENERATED)
        .should().beAnnotatedWith(Deprecated.class)
        .because("a replaced name is deleted, with a step in docs/upgrading.md");

    @ArchTest
    static final ArchRule NO_MEMBER_IS_DEPRECATED = noMembers().that().areDeclaredInClassesThat().resideOutsideOfPackage(GENERATED)
        .should().beAnnotatedWith(Deprecated.class)
        .because("a replaced name is deleted, with a step in docs/upgrading.md");

    @ArchTest
    static final ArchRule CLASSES_ARE_FINAL_UNLESS_PADDED = classes()
        .that().areNotInterfaces().and().doNotHaveModifier(JavaModifier.ABSTRACT).and().areNotAnonymousClasses().and().areNotEnums()
        .and(not(resideInAnyPackage(GENERATED, "io.cairn.bench..")))
        .and(not(areExtended()))
        .should().haveModifier(JavaModifier.FINAL)
        .because("inheritance is for cache-line padding only");

    private static ArchCondition<JavaClass> dependOnClockOrChance() {
        return com.tngtech.archunit.lang.conditions.ArchConditions.dependOnClassesThat(belongToAnyOf(
            ThreadLocal.class, java.util.Random.class, java.util.SplittableRandom.class, java.util.Date.class, PrintStream.class));
    }

    private static DescribedPredicate<JavaClass> areExtended() {
        return DescribedPredicate.describe("are extended here", candidate -> {
            final Set<JavaClass> extensions = candidate.getSubclasses().stream().filter(sub -> !sub.isInterface()).collect(Collectors.toSet());
            return !extensions.isEmpty();
        });
    }
}
