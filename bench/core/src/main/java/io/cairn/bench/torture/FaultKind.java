package io.cairn.bench.torture;

import java.util.Locale;

/** The kinds of fault that a torture run can inject. */
public enum FaultKind {
    /** Kills members with SIGKILL and restarts them. */
    KILL,
    /** Freezes members with SIGSTOP and later resumes them with SIGCONT. */
    PAUSE,
    /** Stops a member cleanly with SIGTERM and restarts it. */
    RESTART,
    /** Drops all packets on some links between members. */
    PARTITION,
    /** Drops a percentage of the packets between members. */
    LOSS,
    /** Fills the disk of one member. */
    FULL_DISK,

    /** Makes every fsync of one member hang. */
    STALL,

    /** Adds, removes and replaces members and their disks. By the end of the run, all original members are replaced. */
    MEMBERSHIP,

    /** Renews certificates, lets one expire, and rotates the CA. */
    CERTIFICATES;

    /** Returns the name used on the command line, in lower case with hyphens. */
    public String spelling() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
