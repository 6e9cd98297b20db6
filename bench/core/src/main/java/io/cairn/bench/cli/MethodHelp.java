package io.cairn.bench.cli;

import picocli.CommandLine;
import picocli.CommandLine.Help;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.UsageMessageSpec;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;

/**
 * Ends a command's help with the description of its method. That is the resource {@code NAME.txt} in the package of the command's class, if there is
 * one. It is printed as it is written, without picocli's formatting and wrapping, so it needs no escapes and must fit the width of the help.
 */
final class MethodHelp {
    private MethodHelp() {
    }

    /** Appends the method to the command's own footer. The resource is read only when the help is shown. */
    static void addTo(final CommandLine command) {
        command.getHelpSectionMap().put(UsageMessageSpec.SECTION_KEY_FOOTER, MethodHelp::footer);
    }

    private static String footer(final Help help) {
        final CommandSpec command = help.commandSpec();
        try (InputStream method = command.userObject().getClass().getResourceAsStream(command.name() + ".txt")) {
            if (method == null) {
                return help.footer();
            }
            return help.footer() + ("\n" + new String(method.readAllBytes(), StandardCharsets.UTF_8)).replace("\n", System.lineSeparator());
        } catch (final IOException ex) {
            throw new UncheckedIOException("cannot read the help of " + command.name(), ex);
        }
    }
}
