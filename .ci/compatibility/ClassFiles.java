package compatibility;

import org.objectweb.asm.ClassReader;
import org.objectweb.asm.Handle;
import org.objectweb.asm.Opcodes;
import org.objectweb.asm.Type;
import org.objectweb.asm.tree.AbstractInsnNode;
import org.objectweb.asm.tree.ClassNode;
import org.objectweb.asm.tree.FieldInsnNode;
import org.objectweb.asm.tree.InvokeDynamicInsnNode;
import org.objectweb.asm.tree.LdcInsnNode;
import org.objectweb.asm.tree.MethodInsnNode;
import org.objectweb.asm.tree.MethodNode;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Compiled classes, and what their methods refer to. Names have slashes, as in class files. */
final class ClassFiles {
    /** A field or a method. For a class literal, the name and the descriptor are empty. */
    record Member(String owner, String name, String descriptor) {
    }

    record References(Set<Member> members, Set<String> strings) {
    }

    private final Map<String, ClassNode> classes = new HashMap<>();

    /** The directory that holds a module's {@code classes} and {@code test-classes}. */
    static Path target(final Path checkout, final String module) {
        return checkout.resolve(module).resolve("engine".equals(module) ? "target/all" : "target");
    }

    static List<Path> list(final Path directory) throws IOException {
        try (Stream<Path> files = Files.exists(directory) ? Files.walk(directory) : Stream.empty()) {
            return files.filter(path -> path.toString().endsWith(".class")).sorted().toList();
        }
    }

    List<ClassNode> load(final Path directory, final int readerOptions) throws IOException {
        final List<ClassNode> loaded = new ArrayList<>();
        for (final Path file : list(directory)) {
            final ClassNode type = new ClassNode();
            new ClassReader(Files.readAllBytes(file)).accept(type, readerOptions);
            classes.put(type.name, type);
            loaded.add(type);
        }
        return loaded;
    }

    boolean has(final Member member) {
        return classes.containsKey(member.owner());
    }

    /** Whether code in another package can use it, and it is not deprecated. An inherited member is judged by its class alone. */
    boolean isVisible(final Member member) {
        final ClassNode type = classes.get(member.owner());
        final Stream<Integer> declarations = Stream.concat(
            type.methods.stream().filter(method -> is(member, method)).map(method -> method.access),
            type.fields.stream().filter(field -> field.name.equals(member.name()) && field.desc.equals(member.descriptor()))
                .map(field -> field.access));
        return Stream.concat(Stream.of(type.access), declarations)
            .allMatch(access -> (access & (Opcodes.ACC_PUBLIC | Opcodes.ACC_PROTECTED)) != 0 && (access & Opcodes.ACC_DEPRECATED) == 0);
    }

    /** What the methods refer to, directly or through those of these classes whose names the predicate accepts. */
    References reach(final List<MethodNode> methods, final Predicate<String> isFollowed) {
        final References found = new References(new LinkedHashSet<>(), new LinkedHashSet<>());
        final List<MethodNode> pending = new ArrayList<>(methods);
        final Set<MethodNode> seen = new HashSet<>(methods);
        while (!pending.isEmpty()) {
            for (final AbstractInsnNode instruction : pending.remove(pending.size() - 1).instructions) {
                if (instruction instanceof LdcInsnNode constant && constant.cst instanceof String text) {
                    found.strings().add(text);
                }
                for (final Member member : members(instruction)) {
                    if (found.members().add(member) && has(member) && isFollowed.test(member.owner())) {
                        callees(member).filter(seen::add).forEach(pending::add);
                    }
                }
            }
        }
        return found;
    }

    /** Any method of an anonymous class may be called back. A class literal may name the program of a child process. */
    private Stream<MethodNode> callees(final Member member) {
        final ClassNode type = classes.get(member.owner());
        final boolean isCallback = type.outerClass != null;
        final boolean isLiteral = member.name().isEmpty();
        return type.methods.stream().filter(method -> isLiteral ? "main".equals(method.name) : isCallback || is(member, method));
    }

    private static boolean is(final Member member, final MethodNode method) {
        return method.name.equals(member.name()) && method.desc.equals(member.descriptor());
    }

    private static List<Member> members(final AbstractInsnNode instruction) {
        if (instruction instanceof MethodInsnNode call) {
            return List.of(new Member(call.owner, call.name, call.desc));
        } else if (instruction instanceof FieldInsnNode field) {
            return List.of(new Member(field.owner, field.name, field.desc));
        } else if (instruction instanceof LdcInsnNode constant && constant.cst instanceof Type type) {
            return List.of(new Member(type.getInternalName(), "", ""));
        } else if (instruction instanceof InvokeDynamicInsnNode lambda) {
            return Stream.of(lambda.bsmArgs).filter(Handle.class::isInstance).map(Handle.class::cast)
                .map(handle -> new Member(handle.getOwner(), handle.getName(), handle.getDesc())).toList();
        }
        return List.of();
    }
}
