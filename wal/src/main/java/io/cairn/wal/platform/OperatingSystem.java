package io.cairn.wal.platform;

/**
 * Lists all the ways in which Cairn treats operating systems differently. Linux is supported for production, and macOS and Windows for development.
 */
public enum OperatingSystem {
    LINUX("Linux"),
    MACOS("Mac"),
    WINDOWS("Windows"),
    /** Any other system. Cairn refuses to run on it unless the platform check is disabled, and then treats it like macOS. */
    OTHER("");

    /** The operating system that this JVM runs on. */
    public static final OperatingSystem CURRENT = named(System.getProperty("os.name", ""));

    private final String prefix;

    OperatingSystem(final String prefix) {
        this.prefix = prefix;
    }

    /** Returns the operating system for a value of the system property {@code os.name}. */
    public static OperatingSystem named(final String name) {
        for (final OperatingSystem system : values()) {
            if (name.startsWith(system.prefix)) {
                return system;
            }
        }
        return OTHER;
    }

    /** Returns true if Cairn may call the C library with Linux's constants, and use direct I/O, {@code /proc} and {@code /dev/shm}. */
    public boolean hasLinuxInterfaces() {
        return this == LINUX;
    }

    /** Returns true if Java can open a directory in order to fsync it. */
    public boolean syncsDirectories() {
        return this != WINDOWS;
    }

    /**
     * Returns true if either msync or fsync alone makes data stored through a mapping durable. Otherwise the mapping must be flushed and then the
     * file fsynced: on macOS only {@code FileChannel.force} reaches the device, and on Windows that call omits stores through a mapping.
     */
    public boolean syncsMappingAndFileTogether() {
        return this == LINUX;
    }

    /** Returns true if an open or mapped file can be renamed, replaced or deleted, and its directory can be renamed. */
    public boolean renamesFilesInUse() {
        return this != WINDOWS;
    }
}
