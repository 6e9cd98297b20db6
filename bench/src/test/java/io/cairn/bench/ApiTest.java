package io.cairn.bench;

import io.cairn.wal.Modules;
import org.junit.jupiter.api.Test;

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
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

/**
 * Programs that were compiled against a release still link. {@code api.txt} lists the types of docs/api.md as they were released, each followed by
 * the facts about it that a program can rely on. It has nothing that the javadoc hides. The test is in this module because only here is every
 * artifact on the class path.
 *
 * <p>Each run writes {@code target/api.txt}, which is that list with today's additions. A release copies it over the list. It lacks no line of the
 * list, except that a method which has gained a default is no longer listed as abstract, and so cannot become abstract again.
 */
final class ApiTest {
    private static final Path RELEASED = Path.of("src/test/resources/io/cairn/bench/api.txt");
    private static final Set<String> IMPLEMENTED_BY_CAIRN =
        Set.of("KeyValueStore", "KeyValueTable", "Transaction", "OpenTransaction", "RowIterator", "AsyncKeyValue", "MachineClient", "BulkLoader");
    private static final Pattern PACKAGE = Pattern.compile("(?m)^\\| `(io\\.cairn[a-z.]*)` \\|[^|]*\\| ([^|]*) \\|");
    /** Finds the name of a hidden method, constructor, field or nested type. */
    private static final Pattern HIDDEN_MEMBER = Pattern.compile("(?m)^ {4,}/?\\*+ @hidden\\s+\\*/[^(={;]*?(\\w+)(?:\\(| [={])");
    private static final Pattern METHOD = Pattern.compile("(?:static )?(?!new\\()(\\w+)\\(");
    /** These gained a form with a range or options. Compiled programs are not affected, and docs/upgrading.md has the step for the others. */
    private static final Set<String> OVERLOADED = Set.of("count", "countAsync", "checkpoint");
    private static final String FACT = "#";
    private static final String ABSTRACT = "abstract ";
    private static final String PROTECTED = "protected ";

    private static Set<String> packages() throws IOException {
        return PACKAGE.matcher(Files.readString(Path.of("../docs/api.md"))).results().map(found -> found.group(1)).collect(Collectors.toSet());
    }

    private static Map<String, Set<String>> released() throws IOException {
        final Map<String, Set<String>> types = new TreeMap<>();
        Set<String> facts = null;
        for (final String line : Files.readAllLines(RELEASED)) {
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

    private static boolean isImplementedByUsers(final Class<?> type, final Set<String> released) {
        return released.contains("extensible") && !IMPLEMENTED_BY_CAIRN.contains(type.getSimpleName());
    }

    private static Class<?> load(final String name) throws ClassNotFoundException {
        return Class.forName(name, false, ApiTest.class.getClassLoader());
    }

    @Test
    void shouldKeepWhatAReleaseShowed() throws IOException, ReflectiveOperationException {
        final List<String> gone = new ArrayList<>();
        for (final Map.Entry<String, Set<String>> type : released().entrySet()) {
            lost(type.getValue(), facts(load(type.getKey()), true)).forEach(fact -> gone.add(type.getKey() + FACT + fact));
        }
        assertEquals(List.of(), gone, "docs/api.md promises it to compiled programs: keep it");
    }

    @Test
    void shouldAddNoAbstractMethodToWhatUsersImplement() throws IOException, ReflectiveOperationException {
        final List<String> added = new ArrayList<>();
        for (final Map.Entry<String, Set<String>> before : released().entrySet()) {
            final Class<?> type = load(before.getKey());
            if (isImplementedByUsers(type, before.getValue())) {
                facts(type, true).stream().filter(fact -> fact.startsWith(ABSTRACT) && !before.getValue().contains(fact))
                    .forEach(fact -> added.add(type.getName() + FACT + fact));
            }
        }
        assertEquals(List.of(), added, "existing implementations lack it: give it a default");
    }

    /** The compiler infers types from a reference such as {@code table::get} only while the name has one method. */
    @Test
    void shouldNotOverloadAMethodThatHadItsNameAlone() throws IOException, ReflectiveOperationException {
        final Map<String, Set<String>> released = released();
        final List<String> overloaded = new ArrayList<>();
        for (final String type : listedTypes()) {
            final Map<String, Long> now = countByName(facts(load(type), false));
            countByName(released.getOrDefault(type, Set.of())).forEach((name, count) -> {
                if (count == 1 && now.getOrDefault(name, 0L) > 1 && !OVERLOADED.contains(name)) {
                    overloaded.add(type + FACT + name);
                }
            });
        }
        assertEquals(List.of(), overloaded, "programs that refer to it may no longer compile: give the new method another name");
    }

    private static Map<String, Long> countByName(final Set<String> facts) {
        return facts.stream().map(METHOD::matcher).filter(Matcher::lookingAt)
            .collect(Collectors.groupingBy(found -> found.group(1), Collectors.counting()));
    }

    @Test
    void shouldRecordOnlyTheTypesOfTheManual() throws IOException, ReflectiveOperationException {
        final Set<String> visible = visibleTypes();
        final Set<String> listed = listedTypes();
        assertEquals(List.of(), listed.stream().filter(name -> !visible.contains(name)).toList(), "docs/api.md lists it, but it is not there");
        assertEquals(List.of(), released().keySet().stream().filter(name -> !listed.contains(topLevel(name))).toList(),
            "api.txt has it, but docs/api.md does not list it");
    }

    private static String topLevel(final String className) {
        return className.split("\\$")[0];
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
    void shouldHideInternalTypesFromTheJavadoc() throws IOException, ReflectiveOperationException {
        for (final String type : internalTypes()) {
            assertTrue(source(type).contains("\n * @hidden\n"), type + " is not listed in docs/api.md, so its javadoc needs @hidden");
        }
    }

    private static String source(final String type) throws IOException {
        return Files.readString(Modules.of(Path.of("..")).stream()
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
            if (packages.contains(packageOf(name)) && isVisible(load(name))) {
                visible.add(name);
            }
        }
        return visible;
    }

    /** Returns the released facts together with today's. It adds nothing that the javadoc hides, so that a release freezes no internal method. */
    private static Map<String, Set<String>> recorded(final Map<String, Set<String>> released) throws IOException, ReflectiveOperationException {
        final Set<String> listed = listedTypes();
        final Map<String, Set<String>> types = new TreeMap<>(released);
        for (final String name : visibleTypes()) {
            if (!listed.contains(topLevel(name))) {
                continue;
            }
            final List<String> hidden = hiddenMembers(load(name));
            if (name.contains("$") && hidden.contains(load(name).getSimpleName())) {
                continue;
            }
            final Set<String> before = released.getOrDefault(name, Set.of());
            final Set<String> facts = facts(load(name), false);
            for (final String member : hidden) {
                final String pattern = name.endsWith("." + member) ? "instantiable|new\\(.*" : "(.* )?" + member + "[(:].*";
                facts.removeIf(fact -> fact.matches(pattern) && !before.contains(fact));
            }
            supertypes(load(name)).filter(parent -> isOwn(parent) && !listed.contains(topLevel(parent.getName())))
                .forEach(internal -> facts.remove("is " + internal.getName()));
            if (isImplementedByUsers(load(name), before)) {
                facts.removeIf(fact -> fact.startsWith(ABSTRACT) && !before.contains(fact));
            }
            before.stream().filter(fact -> !fact.startsWith(ABSTRACT)).forEach(facts::add);
            types.put(name, facts);
        }
        return types;
    }

    /** Returns the names that the javadoc of a type, or of one of its supertypes, hides. */
    private static List<String> hiddenMembers(final Class<?> type) throws IOException {
        final List<String> names = new ArrayList<>();
        for (final Class<?> owner : Stream.concat(Stream.of(type), supertypes(type).filter(ApiTest::isOwn)).toList()) {
            HIDDEN_MEMBER.matcher(source(topLevel(owner.getName()))).results().forEach(found -> names.add(found.group(1)));
        }
        return names;
    }

    @Test
    void shouldNotExcuseABreakByRecordingIt() throws IOException, ReflectiveOperationException {
        final String machine = "io.cairn.fsm.StateMachine";
        final Map<String, Set<String>> types =
            recorded(Map.of(machine, Set.of("extensible", "removed()void"), "io.cairn.Removed", Set.of("visible class")));
        assertEquals(Set.of("visible class"), types.get("io.cairn.Removed"));
        assertTrue(types.get(machine).contains("removed()void"));
        assertTrue(facts(load(machine), false).stream().anyMatch(fact -> fact.startsWith(ABSTRACT)));
        assertEquals(List.of(), types.get(machine).stream().filter(fact -> fact.startsWith(ABSTRACT)).toList());
    }

    @Test
    void shouldRecordNothingThatIsHidden() throws IOException, ReflectiveOperationException {
        final Map<String, Set<String>> types = recorded(Map.of());
        assertFalse(types.containsKey(internalTypes().get(0)));
        assertFalse(types.containsKey("io.cairn.snapshot.SnapshotCopy$Holds"));
        assertTrue(types.containsKey("io.cairn.snapshot.SnapshotCopy$Result"));
        assertEquals(List.of(), types.get("io.cairn.engine.embedded.EmbeddedClient").stream().filter(fact -> fact.startsWith("new(")).toList());
        assertFalse(types.get("io.cairn.wal.io.MappedStorageIo").contains("is io.cairn.wal.io.disk.ForwardingStorageIo"));
        assertFalse(types.get("io.cairn.wal.io.SimulatedStorageIo").contains("makePrivate(java.nio.file.Path)void"));
        assertFalse(types.get("io.cairn.wal.WriteAheadLog").contains("static SEGMENT_EMPTY:long"));
        assertEquals(facts(load("io.cairn.engine.Cairn"), false), types.get("io.cairn.engine.Cairn"));
        assertTrue(facts(load("io.cairn.fsm.LogEntry"), false).contains("holdsTimers()boolean"));
        assertFalse(types.get("io.cairn.fsm.LogEntry").contains("holdsTimers()boolean"));
    }

    @Test
    void shouldWriteDownWhatTheNextReleaseShows() throws IOException, ReflectiveOperationException {
        final List<String> lines = new ArrayList<>();
        recorded(released()).forEach((name, facts) -> {
            lines.add(name);
            facts.forEach(fact -> lines.add(FACT + fact));
        });
        assertFalse(lines.isEmpty());
        Files.write(Path.of("target", "api.txt"), lines);
    }
}
