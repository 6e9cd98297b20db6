package compatibility;

import org.objectweb.asm.ClassReader;
import org.objectweb.asm.ClassWriter;
import org.objectweb.asm.commons.ClassRemapper;
import org.objectweb.asm.commons.SimpleRemapper;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Lets the release's fixtures find internal classes that have moved to another package. It writes copies of the test classes that name one, with the
 * new name. A type of the API is never renamed.
 */
final class MovedClasses {
    private MovedClasses() {
    }

    /** @param arguments the built release, its modules with spaces between them, today's built checkout, and the directory for the copies. */
    public static void main(final String[] arguments) throws IOException {
        final Path release = Path.of(arguments[0]);
        final String[] modules = arguments[1].split(" ");
        final Map<String, String> moves = moves(names(release, modules), names(Path.of(arguments[2]), modules));
        final Set<String> api = Selection.apiTypes(release);
        moves.keySet().removeIf(name -> api.contains(Selection.outermost(name)));
        for (final String module : modules) {
            for (final Path file : ClassFiles.list(ClassFiles.target(release, module).resolve("test-classes"))) {
                final byte[] bytes = Files.readAllBytes(file);
                if (moves.keySet().stream().anyMatch(new String(bytes, StandardCharsets.ISO_8859_1)::contains)) {
                    final ClassReader reader = new ClassReader(bytes);
                    final ClassWriter writer = new ClassWriter(0);
                    reader.accept(new ClassRemapper(writer, new SimpleRemapper(moves)), 0);
                    final Path copy = Path.of(arguments[3], reader.getClassName() + ".class");
                    Files.createDirectories(copy.getParent());
                    Files.write(copy, writer.toByteArray());
                }
            }
        }
        System.out.println(moves.size() + " internal classes have moved; the tests use their new names");
    }

    /** A class has moved if it is gone, and exactly one new class has its simple name. */
    private static Map<String, String> moves(final Set<String> before, final Set<String> now) {
        final Map<String, String> moves = new HashMap<>();
        for (final String gone : before.stream().filter(name -> !now.contains(name)).toList()) {
            final String suffix = gone.substring(gone.lastIndexOf('/'));
            final List<String> candidates = now.stream().filter(name -> name.endsWith(suffix) && !before.contains(name)).toList();
            if (candidates.size() == 1) {
                moves.put(gone, candidates.get(0));
            }
        }
        return moves;
    }

    private static Set<String> names(final Path checkout, final String[] modules) throws IOException {
        final Set<String> names = new HashSet<>();
        for (final String module : modules) {
            final Path classes = ClassFiles.target(checkout, module).resolve("classes");
            ClassFiles.list(classes).forEach(file -> names.add(classes.relativize(file).toString().replace(".class", "")));
        }
        return names;
    }
}
