package compatibility;

import compatibility.ClassFiles.Member;
import compatibility.ClassFiles.References;
import org.objectweb.asm.ClassReader;
import org.objectweb.asm.Opcodes;
import org.objectweb.asm.tree.AnnotationNode;
import org.objectweb.asm.tree.ClassNode;
import org.objectweb.asm.tree.MethodNode;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Prints the plan. It reads only the release, so no change of today's code can take a test out of it. .ci/compat --help states the rules. */
final class Selection {
    private static final Pattern API_ROW = Pattern.compile("(?m)^\\| `(io\\.cairn[a-z.]*)` \\|[^|]*\\| ([^|]*) \\|");
    private static final Pattern TEST = Pattern.compile("Lorg/junit/.*/(Test|ParameterizedTest|RepeatedTest|TestFactory|TestTemplate);");
    private static final Pattern LIFECYCLE = Pattern.compile("Lorg/junit/.*/(Before|After)(Each|All);");
    private static final Pattern COMMAND_LINE = Pattern.compile("io/cairn/engine/cli/(CairnCli|(command/)?Console)");
    private static final Pattern LONG_TAG = Pattern.compile("c2|background");
    private static final Pattern LONG_CLASS = Pattern.compile(".*(/(sim|crash|memory|space|upgrade)/|" +
        "Fuzz|Property|Model|Crash|Kill|PowerCut|Allocation|Memory|Heap|Timing|Pace|Many|Comparison).*");
    private static final Pattern BUILD_CLASS = Pattern.compile(".*(Example|Archive|Build)s?Test");
    private static final Pattern TOOL = Pattern.compile("(?s)git|mount|.*\\b(mvn|systemd-run|unshare|losetup|bindfs|mount -t)\\b.*");

    private final ClassFiles product = new ClassFiles();
    private final ClassFiles tests = new ClassFiles();
    private final Map<ClassNode, String> modules = new LinkedHashMap<>();
    private final Set<String> apiTypes;

    private Selection(final Path release, final String[] moduleNames) throws IOException {
        apiTypes = apiTypes(release);
        for (final String module : moduleNames) {
            final Path target = ClassFiles.target(release, module);
            product.load(target.resolve("classes"), ClassReader.SKIP_CODE);
            tests.load(target.resolve("test-classes"), ClassReader.SKIP_DEBUG).forEach(type -> modules.put(type, module));
        }
    }

    /** @param arguments the built release, its modules with spaces between them, and any names of test classes. */
    public static void main(final String[] arguments) throws IOException {
        final List<PlannedTest> plan = new Selection(Path.of(arguments[0]), arguments[1].split(" ")).plan();
        final List<String> names = List.of(arguments).subList(2, arguments.length);
        for (final String name : names) {
            if (plan.stream().noneMatch(test -> matches(name, test.simpleName()))) {
                System.err.println(".ci/compat: the release has no test class " + name + "; see --list");
                System.exit(2);
            }
        }
        plan.stream().filter(test -> names.isEmpty() || names.stream().anyMatch(name -> matches(name, test.simpleName())))
            .forEach(test -> System.out.println(test.line()));
    }

    static Set<String> apiTypes(final Path release) throws IOException {
        return API_ROW.matcher(Files.readString(release.resolve("docs/api.md"))).results()
            .flatMap(row -> Stream.of(row.group(2).split(", ")).map(type -> row.group(1).replace('.', '/') + "/" + type)).collect(Collectors.toSet());
    }

    static boolean matches(final String glob, final String name) {
        return name.matches(Pattern.quote(glob).replace("*", "\\E.*\\Q"));
    }

    private List<PlannedTest> plan() {
        final List<PlannedTest> plan = new ArrayList<>();
        modules.forEach((type, module) -> type.methods.stream().filter(method -> isAnnotated(method, TEST))
            .forEach(method -> plan.add(new PlannedTest(module, type.name.replace('/', '.'), method.name, decide(type, method)))));
        return plan;
    }

    private String decide(final ClassNode type, final MethodNode test) {
        if ((type.access & Opcodes.ACC_ABSTRACT) != 0) {
            return "only inherited";
        }
        final List<MethodNode> entries =
            type.methods.stream().filter(method -> method == test || method.name.endsWith("init>") || isAnnotated(method, LIFECYCLE)).toList();
        final References own = tests.reach(entries, name -> outermost(name).equals(outermost(type.name)));
        final References all = tests.reach(entries, name -> true);
        final boolean usesProduct = all.members().stream().anyMatch(this::isDocumented) || all.strings().contains("java.class.path");
        return own.members().stream().filter(member -> product.has(member) && !isDocumented(member)).findFirst()
            .map(member -> "uses internals: " + member.owner() + " " + member.name())
            .or(() -> find("long or timed", LONG_TAG, Stream.concat(tags(type.visibleAnnotations), tags(test.visibleAnnotations))))
            .or(() -> find("long or timed", LONG_CLASS, Stream.of(type.name)))
            .or(() -> find("needs a build or system tool", TOOL, all.strings().stream()))
            .or(() -> find("needs a build or system tool", BUILD_CLASS, Stream.of(type.name)))
            .orElse(usesProduct ? PlannedTest.RUNS : "uses no API or command");
    }

    private boolean isDocumented(final Member member) {
        final boolean isApi = apiTypes.contains(outermost(member.owner())) && product.isVisible(member);
        return isApi || COMMAND_LINE.matcher(member.owner()).matches();
    }

    private static Optional<String> find(final String reason, final Pattern pattern, final Stream<String> names) {
        return names.filter(pattern.asMatchPredicate()).findFirst().map(name -> reason + ": " + name.strip().replaceAll("\\s+", " "));
    }

    static String outermost(final String className) {
        return className.split("\\$")[0];
    }

    private static boolean isAnnotated(final MethodNode method, final Pattern annotation) {
        return method.visibleAnnotations != null && method.visibleAnnotations.stream().anyMatch(found -> annotation.matcher(found.desc).matches());
    }

    private static Stream<String> tags(final List<?> annotations) {
        return Stream.ofNullable(annotations).flatMap(List::stream).map(AnnotationNode.class::cast).flatMap(found -> switch (found.desc) {
            case "Lorg/junit/jupiter/api/Tag;" -> Stream.of((String)found.values.get(1));
            case "Lorg/junit/jupiter/api/Tags;" -> tags((List<?>)found.values.get(1));
            default -> Stream.empty();
        });
    }
}
