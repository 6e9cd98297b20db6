package io.cairn.wal;

/** Thrown if a log cannot be opened or an operation on it fails. The message gives the file, offset and index, if known, and the remedy. */
public final class WalException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /** The category of a failure. */
    public enum Kind {
        /** A running process has locked the directory. */
        LOCKED,

        /** The directory belongs to another cluster, or is not a log directory. */
        FOREIGN,

        /** The directory was written in a newer format version. */
        NEWER_VERSION,

        /** Data that may have been acknowledged is damaged. */
        CORRUPT,

        /** A required file is missing. */
        LOST,

        /** The disk is full. */
        NO_SPACE,

        /** An I/O operation failed. After a failed write or fsync, the log refuses writes until it is reopened. */
        IO,

        /** The caller misused the API, for example with a skipped index, a decreasing term or a position out of range. */
        USAGE
    }

    private final Kind kind;
    private final String finding;
    private boolean isEndUnknown;

    /** Creates an exception whose message states the problem, its location and the remedy. */
    public WalException(final Kind kind, final String message) {
        this(kind, message, (Throwable)null);
    }

    /**
     * Creates an exception with a separate remedy, so that a cluster member can report the finding with a different one.
     *
     * @param finding the problem and its location.
     * @param remedy what the operator of a single node should do.
     */
    public WalException(final Kind kind, final String finding, final String remedy) {
        super(finding + "; " + remedy);
        this.kind = kind;
        this.finding = finding;
    }

    /** Creates an exception whose message states the problem, its location and the remedy. The cause may be null. */
    public WalException(final Kind kind, final String message, final Throwable cause) {
        super(message, cause);
        this.kind = kind;
        finding = message;
    }

    /** Creates the refusal of a log whose damage hides which entries were acknowledged. */
    static WalException endUnknown(final String finding, final String remedy) {
        final WalException refusal = new WalException(Kind.CORRUPT, finding, remedy);
        refusal.isEndUnknown = true;
        return refusal;
    }

    /**
     * Returns true if the log cannot tell which entries were acknowledged, because its marks are lost.
     *
     * @hidden
     */
    public boolean isEndUnknown() {
        return isEndUnknown;
    }

    /** Returns this failure with another remedy if it reports a damaged or missing file, and otherwise unchanged. */
    WalException withRemedyForDamage(final String remedy) {
        if (kind != Kind.CORRUPT && kind != Kind.LOST) {
            return this;
        }
        final WalException reworded = new WalException(kind, finding, remedy);
        reworded.setStackTrace(getStackTrace());
        return reworded;
    }

    /** Returns the category of the failure. */
    public Kind kind() {
        return kind;
    }

    /** Returns the problem and its location. This is the message without the remedy, if the remedy was given separately. */
    public String finding() {
        return finding;
    }
}
