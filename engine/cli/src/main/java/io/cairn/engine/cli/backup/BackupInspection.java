package io.cairn.engine.cli.backup;

import io.cairn.engine.Backup;
import io.cairn.engine.cli.command.CairnCommand;
import io.cairn.engine.cli.command.CliFailure;
import io.cairn.engine.cli.command.Json;
import io.cairn.engine.node.backup.BackupCatalog;
import io.cairn.engine.storage.History;
import io.cairn.snapshot.catalog.ReadPace;
import io.cairn.wal.io.MappedStorageIo;

import java.nio.file.Path;
import java.util.List;
import java.util.Locale;

/** Implements {@code cairn backup --list}, {@code --verify}, {@code --repair} and {@code --prune}, which need no source. */
final class BackupInspection {
    private static final String ROW = "%-24s %14s  %-24s %-16s %-8s %s";

    private final Backup backup;
    private final Path dir;
    private final CairnCommand root;

    BackupInspection(final Backup backup, final Path dir, final CairnCommand root) {
        this.backup = backup;
        this.dir = dir;
        this.root = root;
    }

    void list() {
        final List<Backup.Point> points = backup.points();
        final List<String> problems = new BackupCatalog(new MappedStorageIo(), dir, ReadPace.NONE).problems();
        root.printText(String.format(Locale.ROOT, ROW, "TAKEN", "INDEX", "LAST ENTRY", "HISTORY", "SALVAGED", "SNAPSHOT"));
        points.forEach(point -> root.printText(String.format(Locale.ROOT, ROW, point.takenAt(), point.index(), point.time(),
            History.name(point.historyId()), point.isSalvaged() ? "yes" : "no", point.name())));
        root.printJson(putFindings(putPoints(new Json().object(), "backups", points), problems).endObject());
        problems.forEach(root.console()::warn);
    }

    void verify() {
        verify("run cairn backup --repair --to " + dir);
    }

    void repair() {
        backup.repair().forEach(root.console()::warn);
        verify("take a new backup, which copies what it needs again and gives up the restore points that are lost");
    }

    private void verify(final String remedy) {
        final List<String> findings = backup.verify();
        final List<Backup.Point> points = backup.points();
        points.stream().filter(Backup.Point::isSalvaged).forEach(point -> root.console().warn(BackupCatalog.salvageWarning(dir, point.index())));
        findings.forEach(root::printText);
        root.printJson(putFindings(new Json().object().put("whole", findings.isEmpty()).put("backups", points.size()), findings).endObject());
        if (!findings.isEmpty()) {
            throw new CliFailure(dir + ": " + findings.size() + (findings.size() == 1 ? " finding" : " findings") + "; " + remedy);
        }
        root.printText("OK backups=" + points.size());
    }

    void prune() {
        final List<Backup.Point> deleted = backup.prune();
        final int kept = backup.points().size();
        root.print(putPoints(new Json().object().put("kept", kept), "deleted", deleted).endObject(),
            "OK deleted=" + deleted.size() + " kept=" + kept);
    }

    private static Json putPoints(final Json json, final String name, final List<Backup.Point> points) {
        json.array(name);
        points.forEach(point -> json.object().put("takenMs", point.takenAt().toEpochMilli()).put("index", point.index())
            .put("timestampMs", point.time().toEpochMilli()).put("history", History.name(point.historyId())).put("salvaged", point.isSalvaged())
            .put("snapshot", point.snapshot()).put("name", point.name()).endObject());
        return json.endArray();
    }

    private static Json putFindings(final Json json, final List<String> findings) {
        json.array("findings");
        findings.forEach(finding -> json.object().put("message", finding).endObject());
        return json.endArray();
    }
}
