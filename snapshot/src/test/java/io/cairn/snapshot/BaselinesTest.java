package io.cairn.snapshot;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;

import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.methods;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

/** Which package of this module may see which: what programs use stands on the others, and none of them looks up. */
@AnalyzeClasses(packages = "io.cairn.snapshot", importOptions = ImportOption.DoNotIncludeTests.class)
final class BaselinesTest {
    private static final String FORMAT = "io.cairn.snapshot.format";
    private static final String PARITY = "io.cairn.snapshot.parity";
    /** The methods that the javadoc hides because they take or return an internal type. */
    private static final String HIDDEN =
        ".*\\.(SnapshotManifest(.layout|.Builder.header)|SnapshotFile.(stored|unshared)|SnapshotCopy.(repair|mend|verified))\\(.*";

    private BaselinesTest() {
    }

    @ArchTest
    static final ArchRule THE_FORMAT_KNOWS_ONE_SNAPSHOT_ONLY = seesNothingBut(FORMAT, PARITY);

    @ArchTest
    static final ArchRule PARITY_KNOWS_ONLY_BYTES = seesNothingBut(PARITY);

    @ArchTest
    static final ArchRule CHAINS_KNOW_THE_FORMAT = seesNothingBut("io.cairn.snapshot.chain", FORMAT, PARITY);

    @ArchTest
    static final ArchRule DIRECTORIES_KNOW_THE_FORMAT = seesNothingBut("io.cairn.snapshot.directory", FORMAT);

    @ArchTest
    static final ArchRule THE_PACER_KNOWS_NO_SNAPSHOTS = seesNothingBut("io.cairn.snapshot.pace");

    @ArchTest
    static final ArchRule THE_PLANNER_IS_PURE = classes().that().resideInAPackage("io.cairn.snapshot.plan")
        .should().onlyDependOnClassesThat().resideInAnyPackage("io.cairn.snapshot.plan", "java.lang..", "java.util", "java.util.stream", "");

    @ArchTest
    static final ArchRule PROGRAMS_MEET_NO_INTERNAL_TYPE = methods()
        .that().arePublic().and().areDeclaredInClassesThat().arePublic().and().areDeclaredInClassesThat().resideInAPackage("io.cairn.snapshot")
        .and().haveFullNameNotMatching(HIDDEN)
        .should().notHaveRawReturnType(resideInAPackage("io.cairn.snapshot.*"))
        .andShould().notHaveRawParameterTypes(DescribedPredicate.anyElementThat(resideInAPackage("io.cairn.snapshot.*")));

    private static ArchRule seesNothingBut(final String... packages) {
        final DescribedPredicate<JavaClass> below = resideInAnyPackage(packages);
        return noClasses().that().resideInAPackage(packages[0])
            .should().dependOnClassesThat(resideInAPackage("io.cairn.snapshot..").and(not(below)));
    }
}
