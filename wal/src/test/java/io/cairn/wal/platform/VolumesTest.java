package io.cairn.wal.platform;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.nio.file.Path;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class VolumesTest {
    @ParameterizedTest
    @CsvSource({
        "btrfs, /dev/sda2, btrfs, /dev/sda2, 100, true",
        "btrfs, /dev/sda2, btrfs, /dev/sdb2, 100, false",
        "zfs, tank/data/log, zfs, tank, 70, true",
        "zfs, tank/data, zfs, fast/data, 100, false",
        "apfs, /dev/disk3s1s1, apfs, /dev/disk3s5, 100, true",
        "apfs, /dev/disk3s1, apfs, /dev/disk4s1, 100, false",
        "overlay, overlay, ext4, /dev/sda1, 100, true",
        "overlay, overlay, ext4, /dev/sdb1, 70, false",
        "tmpfs, tmpfs, tmpfs, tmpfs, 100, false"})
    void shouldKnowWhichDevicesShareTheirSpace(
        final String type, final String source, final String otherType, final String otherSource, final long otherBytes, final boolean isShared) {
        final Volumes.Mount one = new Volumes.Mount(type, source, 100);
        final Volumes.Mount other = new Volumes.Mount(otherType, otherSource, otherBytes);
        assertEquals(isShared, one.sharesSpaceWith(other));
        assertEquals(isShared, other.sharesSpaceWith(one));
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void shouldTellRealVolumesApartUnlessOneIsUnknown(@TempDir final Path dir) {
        assertTrue(Volumes.differ(dir, Path.of("/proc")));
        assertFalse(Volumes.differ(dir, dir.getParent()));
        assertFalse(Volumes.differ(dir, Path.of("/proc/missing")));
    }
}
