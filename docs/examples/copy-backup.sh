#!/bin/sh
# Copies a backup, which may be written meanwhile, to a directory of its own that rsync can reach. See docs/backup.md.
#
# After exit code 0, the copy has everything that the backup had at the start, except what retention deleted meanwhile. All other files in the
# destination are deleted, so it must be new, empty, or an earlier copy of the same history, which has the file .copy-of-HISTORY.
#
# What is new is sent from a verified temporary directory of hard links, beside the backup. STAGING names another place for that directory. On
# another file system, it needs room for the whole backup. CAIRN names the program, if it is not on the PATH.
set -eu
[ $# = 2 ] && [ -n "$1" ] && [ -n "${2##*:}" ] || { echo "usage: $0 BACKUP [HOST:]DIRECTORY" >&2; exit 2; }
backup=$(cd "$1" && pwd -P)
work=$(mktemp -d "${STAGING:-$backup/..}/.cairn-copy.XXXXXX")
trap 'rm -rf "$work"' EXIT
trap 'exit 1' HUP INT TERM
staged=$work/backup

# The last step deletes, so the destination must be empty or have the mark of an earlier copy. The first rsync only creates it.
mark=.copy-of-$(sed -n 's/.* history=\([0-9a-f]*\) .*/\1/p' "$backup/backup.info")
rsync --dirs "$work/" "$2/"
found=$(rsync --list-only --exclude=/lost+found "$2/")
if printf '%s\n' "$found" | grep -qv ' \.$' && ! printf '%s\n' "$found" | grep -q " $mark\$"; then
    echo "$0: $2 has other files than a copy of this backup; name a new or empty directory" >&2
    exit 1
fi

# The two records come first, so that they name only what is already there. Other files never change in place, and are hard-linked.
stage() {
    rm -rf "$staged" && mkdir "$staged" && cp "$backup/backup.info" "$backup/.catalog" "$staged" &&
        rsync -a --ignore-existing --link-dest="$backup" --exclude=/lock --exclude=/.readers --exclude=/lost+found \
            --exclude='/*.tmp' --exclude=/log/next.tmp --exclude='/*.deleting' --exclude='/*.damaged' "$backup/" "$staged/" &&
        "${CAIRN:-cairn}" backup --verify --to "$staged"
}

# An attempt fails if the writer merges or prunes files just then.
attempt=1
until stage; do
    [ $attempt -lt 10 ] || { echo "$0: nothing was sent; check the backup with: cairn backup --verify --to $backup" >&2; exit 1; }
    attempt=$((attempt + 1))
done

touch "$staged/$mark"
rsync -a "$staged/$mark" "$2/"

# New files, then the records, then deletions: an interruption leaves the previous copy restorable.
rsync -a --delay-updates --exclude=/backup.info --exclude=/.catalog "$staged/" "$2/"
rsync -a --ignore-times "$staged/.catalog" "$staged/backup.info" "$2/"
rsync -a --delete --exclude=/lost+found "$staged/" "$2/"
