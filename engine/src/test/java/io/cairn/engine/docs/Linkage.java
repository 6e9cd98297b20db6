package io.cairn.engine.docs;

import com.tngtech.archunit.thirdparty.org.objectweb.asm.ClassReader;
import com.tngtech.archunit.thirdparty.org.objectweb.asm.ClassVisitor;
import com.tngtech.archunit.thirdparty.org.objectweb.asm.Handle;
import com.tngtech.archunit.thirdparty.org.objectweb.asm.MethodVisitor;
import com.tngtech.archunit.thirdparty.org.objectweb.asm.Opcodes;
import com.tngtech.archunit.thirdparty.org.objectweb.asm.Type;

import java.io.IOException;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Finds the linkage errors that a compiled program could meet, without running it. The JVM resolves a reference only when it reaches it, so this
 * class resolves all of them, with the access rights of the class that has them. It also finds abstract methods that the program does not implement.
 */
final class Linkage extends MethodVisitor {
    private final MethodHandles.Lookup lookup;
    private final Set<String> errors;

    @FunctionalInterface
    private interface Resolution {
        void run() throws ReflectiveOperationException;
    }

    private Linkage(final Class<?> type, final Set<String> errors) throws IllegalAccessException {
        super(Opcodes.ASM9);
        lookup = MethodHandles.privateLookupIn(type, MethodHandles.lookup());
        this.errors = errors;
    }

    /** Returns one line for each error of the classes in a directory, which the loader must have. */
    static List<String> errors(final Path classes, final ClassLoader loader) throws IOException {
        final Set<String> errors = new TreeSet<>();
        for (final String name : classNames(classes)) {
            try {
                final Class<?> type = Class.forName(name, false, loader);
                // Listing the methods also runs the verifier.
                type.getDeclaredMethods();
                if (!Modifier.isAbstract(type.getModifiers())) {
                    abstractMethods(type).forEach(method -> errors.add(name + " lacks " + method));
                }
                final Linkage code = new Linkage(type, errors);
                new ClassReader(Files.readAllBytes(classes.resolve(name.replace('.', '/') + ".class"))).accept(new ClassVisitor(Opcodes.ASM9) {
                    @Override
                    public MethodVisitor visitMethod(
                        final int access, final String method, final String descriptor, final String signature, final String[] exceptions) {
                        return code;
                    }
                }, ClassReader.SKIP_DEBUG);
            } catch (final ReflectiveOperationException | LinkageError ex) {
                errors.add(name + ": " + ex);
            }
        }
        return new ArrayList<>(errors);
    }

    static List<String> classNames(final Path classes) throws IOException {
        try (Stream<Path> files = Files.walk(classes)) {
            return files.map(file -> classes.relativize(file).toString()).filter(name -> name.endsWith(".class"))
                .map(name -> name.substring(0, name.lastIndexOf('.')).replace('/', '.')).sorted().toList();
        }
    }

    private static Stream<Method> abstractMethods(final Class<?> type) {
        return Stream.of(type.getMethods()).filter(method -> Modifier.isAbstract(method.getModifiers()));
    }

    @Override
    public void visitTypeInsn(final int opcode, final String name) {
        resolve(name, () -> {
            if (Modifier.isAbstract(load(name).getModifiers()) && opcode == Opcodes.NEW) {
                throw new InstantiationException("it is abstract");
            }
        });
    }

    @Override
    public void visitLdcInsn(final Object value) {
        if (value instanceof Type type && type.getSort() == Type.OBJECT) {
            resolve(type.getInternalName(), () -> load(type.getInternalName()));
        }
    }

    @Override
    public void visitFieldInsn(final int opcode, final String owner, final String name, final String descriptor) {
        resolve(owner + "." + name, () -> {
            final Class<?> type = methodType("()" + descriptor).returnType();
            if (opcode == Opcodes.GETSTATIC || opcode == Opcodes.PUTSTATIC) {
                lookup.findStaticGetter(load(owner), name, type);
            } else {
                lookup.findGetter(load(owner), name, type);
            }
        });
    }

    @Override
    public void visitMethodInsn(final int opcode, final String owner, final String name, final String descriptor, final boolean isInterface) {
        resolve(owner + "." + name + descriptor, () -> {
            final Class<?> type = load(owner);
            final MethodType signature = methodType(descriptor);
            if (type.isInterface() != isInterface) {
                throw new IncompatibleClassChangeError("a class has become an interface, or the reverse");
            } else if (!isCairn(type) && Stream.of(type.getMethods()).map(Method::getDeclaringClass).noneMatch(Linkage::isCairn)) {
                // A lookup refuses some calls of the JDK that bytecode may make, such as those that depend on their caller.
                return;
            }
            if ("<init>".equals(name)) {
                // A lookup also refuses the protected constructor that a subclass calls.
                (type == lookup.lookupClass().getSuperclass() ? MethodHandles.privateLookupIn(type, MethodHandles.lookup()) : lookup)
                    .findConstructor(type, signature);
            } else if (opcode == Opcodes.INVOKESTATIC) {
                lookup.findStatic(type, name, signature);
            } else {
                lookup.findVirtual(type, name, signature);
            }
        });
    }

    private static boolean isCairn(final Class<?> type) {
        return type.getName().startsWith("io.cairn.");
    }

    /** Checks the targets of method references, and that a lambda's interface still has its one method. */
    @Override
    public void visitInvokeDynamicInsn(final String name, final String descriptor, final Handle bootstrap, final Object... arguments) {
        if (!bootstrap.getOwner().endsWith("/LambdaMetafactory")) {
            return;
        }
        final Handle target = (Handle)arguments[1];
        final int opcode = target.getTag() == Opcodes.H_INVOKESTATIC ? Opcodes.INVOKESTATIC : Opcodes.INVOKEVIRTUAL;
        visitMethodInsn(opcode, target.getOwner(), target.getName(), target.getDesc(), target.isInterface());
        resolve(name + descriptor, () -> {
            final Class<?> type = methodType(descriptor).returnType();
            final String implemented = name + ((Type)arguments[0]).getDescriptor();
            if (isCairn(type) &&
                !abstractMethods(type).map(method -> method.getName() + Type.getMethodDescriptor(method)).toList().equals(List.of(implemented))) {
                throw new AbstractMethodError("the lambda implements only " + implemented);
            }
        });
    }

    private void resolve(final String reference, final Resolution resolution) {
        try {
            resolution.run();
        } catch (final ReflectiveOperationException | LinkageError | TypeNotPresentException ex) {
            errors.add(lookup.lookupClass().getName() + " uses " + reference + ": " + ex);
        }
    }

    private Class<?> load(final String internalName) throws ReflectiveOperationException {
        return lookup.findClass(internalName.replace('/', '.'));
    }

    private MethodType methodType(final String descriptor) {
        return MethodType.fromMethodDescriptorString(descriptor, lookup.lookupClass().getClassLoader());
    }
}
