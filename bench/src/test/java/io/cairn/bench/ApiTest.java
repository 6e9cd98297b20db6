package io.cairn.bench;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.File;
import java.io.IOException;
import java.lang.reflect.Constructor;
import java.lang.reflect.Executable;
import java.lang.reflect.Field;
import java.lang.reflect.Member;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

/**
 * Programs that were compiled against a release still link. {@code api-RELEASE.txt} lists each type that the release had in the packages of
 * docs/api.md, followed by the facts about it that a program can rely on. {@code api.txt} is the list of 7fa6afe, and {@code older-api.txt} adds what
 * only 199df4d had. The test is in this module because only here is every artifact on the class path.
 */
final class ApiTest {
    private static final Path RELEASED = Path.of("src/test/resources/io/cairn/bench");
    private static final String LAST_RELEASE = "api-0.4.0.txt";
    private static final Pattern PACKAGE = Pattern.compile("(?m)^\\| `(io\\.cairn[a-z.]*)` \\|[^|]*\\| ([^|]*) \\|");
    private static final Pattern HIDDEN_METHOD = Pattern.compile("(?m)^ +\\* @hidden\\s+\\*/\\s+public [^(={]* (\\w+)\\(");
    private static final String FACT = "#";
    private static final String ABSTRACT = "abstract ";
    private static final String PROTECTED = "protected ";

    private static Set<String> packages() throws IOException {
        return PACKAGE.matcher(Files.readString(Path.of("../docs/api.md"))).results().map(found -> found.group(1)).collect(Collectors.toSet());
    }

    private static Map<String, Set<String>> released(final String file) throws IOException {
        final Map<String, Set<String>> types = new TreeMap<>();
        Set<String> facts = null;
        for (final String line : Files.readAllLines(RELEASED.resolve(file))) {
            if (line.startsWith(FACT)) {
                facts.add(line.substring(FACT.length()));
            } else {
                facts = types.computeIfAbsent(line, name -> new TreeSet<>());
            }
        }
        return types;
    }

    private static String names(final Stream<Class<?>> types) {
        return types.map(Class::getTypeName).collect(Collectors.joining(","));
    }

    private static String signature(final Member member) {
        final int modifiers = member.getModifiers();
        final String prefix = (Modifier.isProtected(modifiers) ? PROTECTED : "") + (Modifier.isStatic(modifiers) ? "static " : "");
        if (member instanceof Field field) {
            return prefix + field.getName() + ":" + field.getType().getTypeName();
        }
        final Executable executable = (Executable)member;
        final String parameters = "(" + names(Stream.of(executable.getParameterTypes())) + ")";
        final String thrown = names(Stream.of(executable.getExceptionTypes()).filter(type -> !RuntimeException.class.isAssignableFrom(type)));
        return prefix +
            (member instanceof Method method ? method.getName() + parameters + method.getReturnType().getTypeName() : "new" + parameters) +
            (thrown.isEmpty() ? "" : " throws " + thrown);
    }

    private static boolean isVisible(final Class<?> type) {
        return (type.getModifiers() & (Modifier.PUBLIC | Modifier.PROTECTED)) != 0 &&
            (type.getEnclosingClass() == null || isVisible(type.getEnclosingClass()));
    }

    private static boolean isOwn(final Class<?> type) {
        return type != null && type.getName().startsWith("io.cairn.");
    }

    private static Stream<Class<?>> supertypes(final Class<?> type) {
        return Stream.<Class<?>>concat(Stream.ofNullable(type.getSuperclass()), Stream.of(type.getInterfaces()))
            .flatMap(parent -> Stream.concat(Stream.of(parent), isOwn(parent) ? supertypes(parent) : Stream.empty()));
    }

    /** Public and protected members, inherited ones too. */
    private static List<Member> members(final Class<?> type) {
        final List<Member> members = new ArrayList<>();
        Stream.<Member[]>of(type.getConstructors(), type.getMethods(), type.getFields()).flatMap(Stream::of).forEach(members::add);
        for (Class<?> owner = type; isOwn(owner) && !Modifier.isFinal(type.getModifiers()); owner = owner.getSuperclass()) {
            Stream.<Member[]>of(type.getDeclaredConstructors(), owner.getDeclaredMethods(), owner.getDeclaredFields()).flatMap(Stream::of)
                .filter(member -> Modifier.isProtected(member.getModifiers())).forEach(members::add);
        }
        return members;
    }

    /** @param withForeign whether to include members inherited from the JDK and libraries, which vary with their versions. */
    private static Set<String> facts(final Class<?> type, final boolean withForeign) throws IllegalAccessException {
        final Set<String> facts = new TreeSet<>();
        if (isVisible(type)) {
            facts.add((Modifier.isProtected(type.getModifiers()) ? PROTECTED : "") + (type.isInterface() ? "visible interface" : "visible class"));
        }
        final boolean isExtensible = !Modifier.isFinal(type.getModifiers()) && !type.isSealed() && !type.isEnum();
        if (isExtensible) {
            facts.add("extensible");
        }
        supertypes(type).filter(parent -> parent != Object.class && isVisible(parent)).forEach(parent -> facts.add("is " + parent.getName()));
        for (final Member member : members(type)) {
            final String signature = signature(member);
            final boolean isFinal = Modifier.isFinal(member.getModifiers());
            final boolean isStatic = Modifier.isStatic(member.getModifiers());
            if (isExtensible && Modifier.isAbstract(member.getModifiers())) {
                facts.add(ABSTRACT + signature);
            }
            if (!withForeign && !isOwn(member.getDeclaringClass())) {
                continue;
            }
            facts.add(signature);
            if (member instanceof Constructor<?> && !Modifier.isAbstract(type.getModifiers())) {
                facts.add("instantiable");
            } else if (!isFinal && (member instanceof Field || member instanceof Method && isExtensible && !isStatic && !type.isInterface())) {
                facts.add("not final " + signature.replace(PROTECTED, ""));
            } else if (member instanceof Field field && isStatic && field.getType().isPrimitive() && type.getName().endsWith("Status")) {
                // The compiler copies status codes into the program.
                facts.add(field.getName() + "=" + field.get(null));
            }
        }
        return facts;
    }

    private static List<String> lost(final Set<String> before, final Set<String> now) {
        return before.stream().filter(fact -> !fact.startsWith(ABSTRACT) && !now.contains(fact) && !now.contains(fact.replace(PROTECTED, "")))
            .toList();
    }

    private static Class<?> load(final String name) throws ClassNotFoundException {
        return Class.forName(name, false, ApiTest.class.getClassLoader());
    }

    @ParameterizedTest
    @ValueSource(strings = {
        LAST_RELEASE, "api-0.3.0.txt", "api-0.2.1.txt", "api-791052f0.txt", "api-8997e29c.txt", "api-81781d08.txt", "api-b3c22e5c.txt",
        "api-a68ef3c3.txt", "api-ac0424c9.txt", "api-c1a055e0.txt", "api-cbeed25c.txt", "api.txt", "older-api.txt"})
    void shouldKeepWhatAReleaseShowed(final String file) throws IOException, ReflectiveOperationException {
        final List<String> gone = new ArrayList<>();
        for (final Map.Entry<String, Set<String>> type : released(file).entrySet()) {
            lost(type.getValue(), facts(load(type.getKey()), true)).forEach(fact -> gone.add(type.getKey() + FACT + fact));
        }
        assertEquals(List.of(), gone, "programs of users need it: keep it, deprecated, and let it call what took its place");
    }

    @ParameterizedTest
    @ValueSource(strings = {
        LAST_RELEASE, "api-0.3.0.txt", "api-0.2.1.txt", "api-791052f0.txt", "api-8997e29c.txt", "api-81781d08.txt", "api-b3c22e5c.txt",
        "api-a68ef3c3.txt", "api-ac0424c9.txt", "api-c1a055e0.txt", "api-cbeed25c.txt", "api.txt"})
    void shouldAddNoAbstractMethodToWhatUsersImplement(final String file) throws IOException, ReflectiveOperationException {
        final Set<String> implementedByCairn = Set.of("KeyValueStore", "KeyValueTable", "RowIterator", "AsyncKeyValue", "MachineClient");
        final List<String> added = new ArrayList<>();
        for (final Map.Entry<String, Set<String>> before : released(file).entrySet()) {
            final Class<?> type = load(before.getKey());
            if (before.getValue().contains("extensible") && !implementedByCairn.contains(type.getSimpleName())) {
                facts(type, true).stream().filter(fact -> fact.startsWith(ABSTRACT) && !before.getValue().contains(fact))
                    .forEach(fact -> added.add(type.getName() + FACT + fact));
            }
        }
        assertEquals(List.of(), added, "existing implementations lack it: give it a default");
    }

    @Test
    void shouldListEveryTypeThatBecomesPublic() throws IOException, ReflectiveOperationException {
        final Set<String> visible = visibleTypes();
        final Set<String> released = released(LAST_RELEASE).keySet();
        assertEquals(List.of(), listedTypes().stream().filter(name -> !visible.contains(name)).toList(), "docs/api.md lists it, but it is not there");
        assertEquals(List.of(), internalTypes().stream().filter(name -> !released.contains(name)).toList(),
            "make it package-private, move it to an internal package, or promise it in docs/api.md");
    }

    static class Before {
        public int count;

        public static void open() {
        }

        public void narrowed() {
        }

        protected void widened() {
        }
    }

    static class After {
        public final int count = 0;

        public void open() {
        }

        protected void narrowed() {
        }

        public void widened() {
        }
    }

    @Test
    void shouldNoticeChangedModifiers() throws IllegalAccessException {
        assertEquals(List.of("narrowed()void", "not final count:int", "static open()void"),
            lost(facts(Before.class, false), facts(After.class, true)));
        assertTrue(lost(facts(CairnBench.class, false), facts(After.class, true)).contains("visible class"));
    }

    private static String packageOf(final String className) {
        return className.substring(0, className.lastIndexOf('.'));
    }

    private static List<String> classesIn(final Path root) throws IOException {
        try (Stream<Path> files = Files.exists(root.resolve("io/cairn")) ? Files.walk(root.resolve("io/cairn")) : Stream.empty()) {
            return files.map(file -> root.relativize(file).toString()).filter(name -> name.endsWith(".class"))
                .map(name -> name.replace(".class", "").replace('/', '.')).toList();
        }
    }

    @Test
    void shouldHideReleasedInternalsFromTheJavadoc() throws IOException, ReflectiveOperationException {
        for (final String type : internalTypes()) {
            assertTrue(source(type).contains("\n * @hidden\n"), type + " is not listed in docs/api.md, so its javadoc needs @hidden");
        }
    }

    private static String source(final String type) throws IOException {
        return Files.readString(Stream.of("wal", "fsm", "snapshot", "engine/core", "engine/testkit", "engine/kafka-streams")
            .map(module -> Path.of("..", module, "src/main/java", type.replace('.', '/') + ".java")).filter(Files::exists).findFirst().orElseThrow());
    }

    @Test
    void shouldGenerateJavadocForExactlyTheListedPackages() throws IOException {
        final Set<String> documented = Pattern.compile("<include>([a-z/]+)/\\*\\.java</include>").matcher(Files.readString(Path.of("../pom.xml")))
            .results().map(found -> found.group(1).replace('/', '.')).collect(Collectors.toSet());
        assertEquals(packages(), documented, "sourceFileIncludes in pom.xml must name the packages of docs/api.md");
    }

    private static Set<String> listedTypes() throws IOException {
        return PACKAGE.matcher(Files.readString(Path.of("../docs/api.md"))).results()
            .flatMap(row -> Stream.of(row.group(2).split(", ")).map(type -> row.group(1) + "." + type)).collect(Collectors.toSet());
    }

    /** The top-level types that are public in the packages of docs/api.md, but not listed there. */
    private static List<String> internalTypes() throws IOException, ReflectiveOperationException {
        final Set<String> listed = listedTypes();
        return visibleTypes().stream().filter(name -> !name.contains("$") && !listed.contains(name)).toList();
    }

    private static Set<String> visibleTypes() throws IOException, ReflectiveOperationException {
        final Set<String> names = new TreeSet<>();
        for (final String entry : System.getProperty("java.class.path").split(File.pathSeparator)) {
            if (entry.endsWith("/classes")) {
                names.addAll(classesIn(Path.of(entry)));
            } else if (entry.endsWith(".jar") && !entry.endsWith("-tests.jar")) {
                try (FileSystem jar = FileSystems.newFileSystem(Path.of(entry))) {
                    names.addAll(classesIn(jar.getPath("/")));
                }
            }
        }
        final Set<String> packages = packages();
        final Set<String> visible = new TreeSet<>();
        for (final String name : names) {
            if (packages.contains(packageOf(name)) && !"io.cairn.engine.EngineAccess".equals(name) && isVisible(load(name))) {
                visible.add(name);
            }
        }
        return visible;
    }

    /** Returns what a release records of today's types. Of hidden types and methods, it keeps only what the last release had. */
    private static Map<String, Set<String>> recorded(final Map<String, Set<String>> last) throws IOException, ReflectiveOperationException {
        final Set<String> listed = listedTypes();
        final Map<String, Set<String>> types = new TreeMap<>();
        for (final String name : visibleTypes()) {
            final Set<String> facts = facts(load(name), false);
            final String outer = name.split("\\$")[0];
            if (listed.contains(outer)) {
                HIDDEN_METHOD.matcher(source(outer)).results().forEach(hidden -> facts.removeIf(fact ->
                    fact.matches("(.* )?" + hidden.group(1) + "\\(.*") && !last.getOrDefault(name, Set.of()).contains(fact)));
                types.put(name, facts);
            } else if (last.containsKey(name)) {
                facts.retainAll(last.get(name));
                types.put(name, facts);
            }
        }
        return types;
    }

    @Test
    void shouldRecordNothingNewThatIsHidden() throws IOException, ReflectiveOperationException {
        final String internal = internalTypes().get(0);
        final Map<String, Set<String>> types = recorded(Map.of(internal, Set.of("visible class", "visible interface")));
        assertEquals(1, types.get(internal).size(), types.get(internal)::toString);
        assertFalse(types.containsKey(internalTypes().get(1)));
        assertEquals(facts(load("io.cairn.engine.Cairn"), false), types.get("io.cairn.engine.Cairn"));
        assertTrue(facts(load("io.cairn.fsm.LogEntry"), false).contains("holdsTimers()boolean"));
        assertFalse(types.get("io.cairn.fsm.LogEntry").contains("holdsTimers()boolean"));
    }

    @Test
    void shouldWriteDownWhatTheNextReleaseShows() throws IOException, ReflectiveOperationException {
        final List<String> lines = new ArrayList<>();
        recorded(released(LAST_RELEASE)).forEach((name, facts) -> {
            lines.add(name);
            facts.forEach(fact -> lines.add(FACT + fact));
        });
        assertFalse(lines.isEmpty());
        Files.write(Path.of("target", "api.txt"), lines);
    }
}
