package io.cairn.wal.platform;

/** Everything in which Cairn treats operating systems differently. Linux is for production; macOS and Windows are for development. */
public enum OperatingSystem {
    LINUX("Linux"),
    MACOS("Mac"),
    WINDOWS("Windows"),
    /** Refused unless the platform check is off, and then treated like macOS. */
    OTHER("");

    /** The one that this JVM runs on. */
    public static final OperatingSystem CURRENT = named(System.getProperty("os.name", ""));

    private final String prefix;

    OperatingSystem(final String prefix) {
        this.prefix = prefix;
    }

    /** @param name as in the system property {@code os.name}. */
    public static OperatingSystem named(final String name) {
        for (final OperatingSystem system : values()) {
            if (name.startsWith(system.prefix)) {
                return system;
            }
        }
        return OTHER;
    }

    /** @return true if Cairn may call the C library with the constants of Linux, and use direct I/O, {@code /proc} and {@code /dev/shm}. */
    public boolean hasLinuxInterfaces() {
        return this == LINUX;
    }

    /** @return false if Java cannot open a directory to fsync it. */
    public boolean syncsDirectories() {
        return this != WINDOWS;
    }

    /**
     * On macOS only {@code FileChannel.force} reaches the device, and on Windows it leaves out what was stored through a mapping.
     *
     * @return false if a mapping must be flushed and then its file synced; true if either does both.
     */
    public boolean syncsMappingAndFileTogether() {
        return this == LINUX;
    }

    /** @return false if a file that is open or mapped cannot be renamed, replaced or deleted, nor its directory renamed. */
    public boolean renamesFilesInUse() {
        return this != WINDOWS;
    }
}
