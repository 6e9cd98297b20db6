package io.cairn.bench.cli;

import io.cairn.bench.report.Document;
import io.cairn.bench.report.HistogramFiles;
import io.cairn.bench.report.HtmlReport;
import io.cairn.bench.report.IntervalHistogram;
import io.cairn.bench.report.Json;
import io.cairn.bench.report.Latency;
import io.cairn.bench.report.MachineFacts;
import io.cairn.bench.report.TextReport;
import io.cairn.engine.cli.command.Terminal;
import picocli.CommandLine.Option;

import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Supplier;

/** Command-line options for writing the report to files, in addition to standard output. */
public final class OutputOptions {
    /** The system property with the directory for a page that no option names. The launcher sets it in a checkout. Otherwise it is temporary. */
    private static final String PAGE_DIRECTORY = "cairn.bench.pages";

    @Option(names = "--json", paramLabel = "FILE", description = "Write everything that was measured as JSON.")
    Path json;

    @Option(names = "--html", paramLabel = "FILE", description = "Write a self-contained page with the charts.")
    Path html;

    @Option(names = "--hgrm", paramLabel = "FILE",
        description = "Write HdrHistogram's percentile distributions: the first series to FILE, every other one beside it.")
    Path hgrm;

    @Option(names = "--hlog", paramLabel = "FILE", description = "Write an HdrHistogram log, with a tag for each series and one interval a second.")
    Path hlog;

    /** Tests replace it, because they cannot control how busy the machine is. */
    Supplier<String> loadWarningSupplier = MachineFacts::loadWarning;

    private String loadWarning;

    /** Checks before the benchmark starts that the output files are writable, notes whether the machine is busy, and starts the interval log. */
    public void check() {
        loadWarning = loadWarningSupplier.get();
        check("--json", json);
        check("--html", html);
        check("--hgrm", hgrm);
        check("--hlog", hlog);
        IntervalHistogram.setLogging(hlog != null);
    }

    /** Throws if the file is not writable. A null file is ignored. */
    public static void check(final String option, final Path file) {
        if (file == null) {
            return;
        }
        final Path parent = file.toAbsolutePath().getParent();
        if (Files.isDirectory(file)) {
            throw new BenchException(option + " " + file + " is a directory: give a file");
        }
        if (parent == null || !Files.isDirectory(parent)) {
            throw new BenchException(option + " " + file + ": the directory " + parent + " does not exist");
        }
        if (!Files.isWritable(Files.exists(file) ? file : parent)) {
            throw new BenchException(option + " " + file + " cannot be written: permission denied");
        }
    }

    /** Prints the text report and writes the requested files. */
    public void write(final PrintWriter out, final Document measured) {
        write(out, measured, OutputOptions::text, false);
    }

    /** The same with another text. If the page is wanted and {@code --html} names no file, it is written to a default place. */
    void write(final PrintWriter out, final Document measured, final Function<Document, String> text, final boolean isPageWanted) {
        IntervalHistogram.setLogging(false);
        final Document document = loadWarning == null ? measured : measured.withCaveat(loadWarning);
        out.print(text.apply(document));
        if (isPageWanted || json != null || html != null || hgrm != null || hlog != null) {
            out.println();
        }
        write(out, json, () -> Json.write(document.toJson()));
        write(out, html, () -> HtmlReport.render(List.of(document), List.of("")));
        if (hgrm != null || hlog != null) {
            writeHistograms(out, HistogramFiles.byLabel(document));
        }
        if (isPageWanted && html == null) {
            writeDefaultPage(out, document);
        }
        out.flush();
    }

    private static void writeDefaultPage(final PrintWriter out, final Document document) {
        final String directory = System.getProperty(PAGE_DIRECTORY);
        try {
            final Path page = directory == null ? Files.createTempFile("cairn-" + document.command() + '-', ".html") :
                Path.of(directory, document.command() + ".html").toAbsolutePath();
            Files.writeString(page, HtmlReport.render(List.of(document), List.of("")));
            final Path here = Path.of("").toAbsolutePath();
            out.println("Charts and details: " + (page.startsWith(here) ? here.relativize(page) : page));
        } catch (final IOException ex) {
            throw new BenchException("the page cannot be written in " + (directory == null ? System.getProperty("java.io.tmpdir") : directory) + ": "
                + Failures.reason(ex) + "; name a file with --html", ex);
        } finally {
            out.flush();
        }
    }

    /** Returns the text of a report in the layout that suits standard output. */
    static String text(final Document document) {
        return Terminal.isOnStandardOutput() ? TextReport.renderForTerminal(document) : TextReport.render(document);
    }

    private void writeHistograms(final PrintWriter out, final Map<String, Latency> histograms) {
        if (histograms.isEmpty()) {
            out.println("no histograms were written, because this command records none");
            return;
        }
        write(out, hlog, () -> HistogramFiles.formatLog(histograms));
        try {
            if (hgrm != null) {
                HistogramFiles.writePercentiles(hgrm, histograms).forEach(path -> out.println("written: " + path));
            }
        } catch (final IOException ex) {
            throw new BenchException(hgrm + " cannot be written: " + Failures.reason(ex), ex);
        } finally {
            out.flush();
        }
    }

    /** Writes the text to the file and prints the file's name. Does nothing if the file is null. */
    public static void write(final PrintWriter out, final Path file, final Supplier<String> text) {
        try {
            if (file != null) {
                Files.writeString(file, text.get());
                out.println("written: " + file);
            }
        } catch (final IOException ex) {
            throw new BenchException(file + " cannot be written: " + Failures.reason(ex), ex);
        } finally {
            out.flush();
        }
    }
}
