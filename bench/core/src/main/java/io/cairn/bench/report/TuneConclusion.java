package io.cairn.bench.report;

import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** What the report of {@code tune} begins with: which settings it changed, and what each change gained. */
final class TuneConclusion {
    /** A setting of which several values were measured. */
    record Setting(String name, String before, String value) {
        boolean isChanged() {
            return !value.equals(before);
        }

        String describe() {
            return isChanged() ? name + ": " + value + " is ahead of " + before : name + " stays " + value;
        }
    }

    private final Document document;
    private final List<Setting> settings;

    TuneConclusion(final Document document) {
        this.document = document;
        settings = Json.fields(document.extraFields().get("settings")).entrySet().stream()
            .filter(entry -> !Json.fields(Json.fields(entry.getValue()).get("tried")).isEmpty())
            .map(entry -> setting(entry.getKey(), Json.fields(entry.getValue())))
            .sorted(Comparator.comparing(setting -> !setting.isChanged())).toList();
    }

    private static Setting setting(final String name, final Map<String, Object> json) {
        return new Setting(name, String.valueOf(json.get("before")), String.valueOf(json.get("value")));
    }

    static boolean appliesTo(final Document document) {
        return "tune".equals(document.command());
    }

    /** Returns the name of the setting that a series was measured for. */
    static String settingOf(final Result result) {
        return String.valueOf(result.extraFields().get(Result.VARIANT)).replaceFirst("=.*", "");
    }

    /** Returns the settings that were tried, with the changed ones first. */
    List<Setting> settings() {
        return settings;
    }

    String headline() {
        final List<String> changes = settings.stream().filter(Setting::isChanged).map(setting -> setting.name() + '=' + setting.value()).toList();
        if (changes.isEmpty()) {
            return settings.isEmpty() ? "No setting was tried" : "Keep the settings: no other value was faster beyond doubt";
        }
        return "Faster with " + String.join(" and ", changes);
    }

    /** Returns the medians of the chosen value, and of the value that it replaces if there is one. */
    String evidence(final Setting setting) {
        return medians(setting, setting.value()).orElse("")
            + (setting.isChanged() ? medians(setting, setting.before()).map(before -> ", against " + before).orElse("") : "");
    }

    private Optional<String> medians(final Setting setting, final String value) {
        return document.results().stream()
            .filter(result -> result.latency() != null && (setting.name() + '=' + value).equals(result.extraFields().get(Result.VARIANT)))
            .findFirst().map(document::medianLatency).map(median -> "p50 " + Figures.nanos(median.p50()) + " and p99 " + Figures.nanos(median.p99()));
    }
}
