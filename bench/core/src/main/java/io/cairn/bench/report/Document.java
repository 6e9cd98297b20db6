package io.cairn.bench.report;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The complete result of one benchmark command, structured like its JSON output.
 *
 * @param command the benchmark command, such as {@code latency}.
 * @param profile the configuration profile, or null if no engine ran.
 * @param durability {@code os}, {@code group} or {@code interval}, or null if no engine ran.
 * @param configuration the benchmark's parameters.
 * @param machine facts about the machine; see {@link MachineFacts}.
 * @param results each series, aggregated over all runs.
 * @param baselines the machine's baselines.
 * @param runs the results of each individual run.
 * @param extraFields additional top-level JSON fields.
 */
public record Document(
    String command,
    String profile,
    String durability,
    Map<String, Object> configuration,
    Map<String, Object> machine,
    List<Result> results,
    List<Baseline> baselines,
    List<List<Result>> runs,
    Map<String, Object> extraFields) {

    /** Version of the JSON schema. Increment it when a field changes its meaning. */
    public static final int SCHEMA_VERSION = 1;
    /** The field of {@link #extraFields} that holds, for each embedded Cairn by name, the value in effect of every configuration key. */
    public static final String ENGINE_SETTINGS = "engineSettings";
    /** The field of {@link #extraFields} that lists what a reader must know to understand the verdict. Reports show it beside the verdict. */
    public static final String NOTES = "notes";

    private static final List<String> OWN_FIELDS = List.of(
        "schemaVersion", "command", "profile", "durability", "configuration", "machine", "results", "floors", "runs", "summary");

    /** Returns the document as a new map for {@link Json#write}. */
    public Map<String, Object> toJson() {
        final Map<String, Object> json = new LinkedHashMap<>();
        json.put("schemaVersion", SCHEMA_VERSION);
        json.put("command", command);
        json.put("profile", profile);
        json.put("durability", durability);
        json.put("configuration", configuration);
        json.put("machine", machine);
        json.put("results", results.stream().map(Result::toJson).toList());
        final Map<String, Object> baselineMap = new LinkedHashMap<>();
        baselines.forEach(baseline -> baselineMap.put(baseline.name(), baseline.toJson()));
        json.put("floors", baselineMap);
        json.put("runs", IntStream.range(0, runs.size())
            .mapToObj(i -> Json.object("run", i + 1, "results", runs.get(i).stream().map(Result::toJson).toList())).toList());
        json.put("summary", Summary.summarize(runs).stream().map(Summary::toJson).toList());
        json.putAll(extraFields);
        if (extraFields.containsKey(RateSweep.BOUND)) {
            json.put(RateSweep.FIELD, new RateSweep(this).toJson());
        }
        json.put(Caveats.FIELD, Caveats.collect(this));
        return json;
    }

    /**
     * Parses the output of {@link #toJson}.
     *
     * @throws IllegalArgumentException if the value is not a benchmark document or has a newer schema version.
     */
    public static Document fromJson(final Object value) {
        if (!(value instanceof final Map<?, ?> raw) || !(raw.get("schemaVersion") instanceof final Number version)) {
            throw new IllegalArgumentException("no benchmark document: field schemaVersion is missing, or is no number");
        }
        if (version.longValue() > SCHEMA_VERSION) {
            throw new IllegalArgumentException(
                "schemaVersion " + version + " is newer than " + SCHEMA_VERSION + ", which is what this version reads");
        }
        final Map<String, Object> json = Json.fields(raw);
        final List<Baseline> baselines = Json.fields(json.get("floors")).entrySet().stream().filter(floor -> floor.getValue() instanceof Map)
            .map(floor -> Baseline.fromJson(floor.getKey(), Json.fields(floor.getValue()))).toList();
        final Map<String, Object> more = new LinkedHashMap<>(json);
        more.keySet().removeAll(OWN_FIELDS);
        return new Document(
            text(json.get("command")),
            text(json.get("profile")),
            text(json.get("durability")),
            Json.fields(json.get("configuration")),
            Json.fields(json.get("machine")),
            results(json),
            baselines,
            Json.objects(json.get("runs")).map(Document::results).toList(),
            more);
    }

    /** Returns a copy with the finding inserted before the existing ones. */
    public Document withFinding(final String finding) {
        return withField("findings", Stream.concat(Stream.of(finding), findings().stream()).toList());
    }

    /** Returns a copy with a finding that is a reason not to rely on the figures. Reports show it above them. */
    public Document withCaveat(final String caveat) {
        return withFinding(caveat).withField(Caveats.FIELD, Stream.concat(Stream.of(caveat), texts(Caveats.FIELD).stream()).toList());
    }

    /** Says how the results combine the runs. Files of {@code run} and {@code peers} without caveats are of releases that stored medians. */
    String aggregation() {
        final boolean hasMedians = extraFields.containsKey(SeriesComparison.FIELD) && !extraFields.containsKey(Caveats.FIELD)
            && results.stream().allMatch(result -> result.latency() == null || result.latency().encoded() == null);
        return runs.size() < 2 ? "" : (hasMedians ? "medians of " + runs.size() + " runs" : "all " + runs.size() + " runs together");
    }

    /** Returns each run of a series, or only the given result if the document lists none. */
    List<Result> runsOf(final Result series) {
        final List<Result> found = runs.stream().flatMap(List::stream).filter(series::isSameSeries).toList();
        return found.isEmpty() ? List.of(series) : found;
    }

    /** Returns the latency of a series as the medians of its runs. Headlines and curves both use it, so that they agree. */
    Latency medianLatency(final Result series) {
        final List<Latency> latencies = runsOf(series).stream().map(Result::latency).filter(Objects::nonNull).toList();
        return latencies.size() < 2 ? series.latency() : Latency.median(latencies);
    }

    /** Returns the command, followed by its workload or suite if it has one. */
    String title() {
        final Object subject = configuration.getOrDefault("workload", configuration.get("suite"));
        return command + (subject == null ? "" : ": " + subject.toString().replaceFirst(" \\(.*\\)$", ""));
    }

    /** Returns a copy with one field of {@link #extraFields} added or replaced. */
    public Document withField(final String field, final Object value) {
        final Map<String, Object> fields = new LinkedHashMap<>(extraFields);
        fields.put(field, value);
        return new Document(command, profile, durability, configuration, machine, results, baselines, runs, fields);
    }

    public List<String> findings() {
        return texts("findings");
    }

    List<String> texts(final String field) {
        return Json.list(extraFields.get(field)).stream().map(String::valueOf).toList();
    }

    private static List<Result> results(final Map<String, Object> json) {
        return Json.objects(json.get("results")).map(Result::fromJson).toList();
    }

    private static String text(final Object value) {
        return value == null ? null : value.toString();
    }
}
