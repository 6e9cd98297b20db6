package io.cairn.engine.docs;

import io.cairn.engine.build.Build;
import io.cairn.wal.Modules;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

import static org.junit.jupiter.api.Assertions.assertTrue;

/**
 * A local repository for Maven that has Cairn as it was just built. For everything else it links to the user's own, where a library is downloaded
 * once; nothing of Cairn is installed there, or taken from there.
 */
final class BuiltRepository implements AutoCloseable {
    private static final String GROUP = "io";
    private static final String OWN = "cairn";
    private static final Pattern ARTIFACT = Pattern.compile("<artifactId>([^<]+)</artifactId>");
    private static final Pattern FINAL_NAME = Pattern.compile("(?m)^ {4}<finalName>([a-z]+)-");

    private final Path users;
    private final Path directory;

    /**
     * @param users     local repository of the user.
     * @param directory for this one; it must not be there.
     */
    BuiltRepository(final Path users, final Path directory) throws IOException {
        this.users = users;
        this.directory = directory;
        Files.createDirectories(users.resolve(GROUP));
        link(users, directory, GROUP);
        link(users.resolve(GROUP), directory.resolve(GROUP), OWN);
        install(Page.root());
        for (final String module : Modules.of(Page.root())) {
            install(Page.root().resolve(module));
        }
    }

    private static void link(final Path from, final Path to, final String except) throws IOException {
        Files.createDirectories(to);
        try (DirectoryStream<Path> entries = Files.newDirectoryStream(from)) {
            for (final Path entry : entries) {
                if (!entry.endsWith(except)) {
                    Files.createSymbolicLink(to.resolve(entry.getFileName()), entry);
                }
            }
        }
    }

    private void install(final Path module) throws IOException {
        final Path installed = module.resolve("target/installed.pom");
        if (Files.notExists(installed)) {
            // The module is built later, so no example uses it.
            return;
        }
        final String pom = Files.readString(module.resolve("pom.xml"));
        final String artifact = first(ARTIFACT, pom.substring(Math.max(0, pom.indexOf("</parent>"))));
        final String version = Build.CURRENT.version();
        final String name = artifact + "-" + version;
        final Path target = Files.createDirectories(directory.resolve(GROUP).resolve(OWN).resolve(artifact).resolve(version));
        Files.copy(installed, target.resolve(name + ".pom"));
        final Matcher finalName = FINAL_NAME.matcher(pom);
        final Path jar = module.resolve("target").resolve((finalName.find() ? finalName.group(1) + "-" + version : name) + ".jar");
        if (Files.exists(jar)) {
            Files.copy(jar, target.resolve(name + ".jar"));
        }
    }

    private static String first(final Pattern pattern, final String pom) {
        final Matcher matcher = pattern.matcher(pom);
        assertTrue(matcher.find(), pattern::pattern);
        return matcher.group(1);
    }

    /** Takes the links away, and leaves to the user what was downloaded beside them. */
    @Override
    public void close() throws IOException {
        giveBack(directory.resolve(GROUP), users.resolve(GROUP), OWN);
        giveBack(directory, users, GROUP);
    }

    private static void giveBack(final Path from, final Path to, final String except) throws IOException {
        try (DirectoryStream<Path> entries = Files.newDirectoryStream(from)) {
            for (final Path entry : entries) {
                if (Files.isSymbolicLink(entry)) {
                    Files.delete(entry);
                } else if (!entry.endsWith(except)) {
                    try {
                        Files.move(entry, to.resolve(entry.getFileName()));
                    } catch (final FileSystemException ex) {
                        // On another disk, or another build was first: at worst it is downloaded again.
                    }
                }
            }
        }
    }
}
