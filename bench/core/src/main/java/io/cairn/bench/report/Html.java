package io.cairn.bench.report;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * HTML helpers shared by all report pages. Pages embed their style sheet, so they work offline. Titles and cells are escaped; other content is
 * inserted as markup.
 */
public final class Html {
    /** Number of colour classes in the style sheet, {@code c0} to {@code c7}. */
    public static final int PALETTE = 8;

    private Html() {
    }

    public static String page(final String title, final CharSequence body) {
        return """
            <!DOCTYPE html>
            <html lang="en">
            <head>
            <meta charset="utf-8">
            <meta name="viewport" content="width=device-width, initial-scale=1">
            <meta name="color-scheme" content="light dark">
            """ + "<title>" + escape(title) + "</title>\n<style>\n" + resource("report.css") + "</style>\n</head>\n<body>\n" + body +
            "</body>\n</html>\n";
    }

    public static String panel(final String title, final CharSequence content) {
        return "<section class=\"panel\">\n<h2>" + escape(title) + "</h2>\n" + content + "</section>\n";
    }

    public static String table(final List<String> columns, final CharSequence rows) {
        return "<div class=\"scroll\"><table>\n<thead><tr>" + tags("th", columns) + "</tr></thead>\n<tbody>\n" + rows + "</tbody></table></div>\n";
    }

    public static String row(final String label, final List<String> cells) {
        return "<tr><th>" + escape(label) + "</th>" + tags("td", cells) + "</tr>\n";
    }

    /** Renders names and values as a definition list. */
    public static String definitions(final Map<String, Object> facts) {
        return facts.entrySet().stream().map(fact -> tags("dt", List.of(HtmlReport.splitCamelCase(fact.getKey())))
            + tags("dd", List.of(HtmlReport.show(fact.getValue())))).collect(Collectors.joining("", "<dl>", "</dl>"));
    }

    /** Escapes each text and wraps it in an element with the given name. */
    public static String tags(final String name, final List<String> texts) {
        return texts.stream().map(text -> "<" + name + ">" + escape(text) + "</" + name + ">").collect(Collectors.joining());
    }

    static String escape(final String text) {
        return text.replace("&", "&amp;").replace("<", "&lt;").replace(">", "&gt;").replace("\"", "&quot;");
    }

    static String resource(final String name) {
        try (InputStream in = Html.class.getResourceAsStream(name)) {
            if (in == null) {
                throw new IllegalStateException("resource " + name + " is missing from the jar");
            }
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        } catch (final IOException ex) {
            throw new UncheckedIOException(ex);
        }
    }
}
