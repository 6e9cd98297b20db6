# Shared by the launchers: sourced, never run. Builds what is missing and starts Java. It keeps to bash 3.2 and the options of the BSD tools, for macOS.
#
#   launch NAME MODULE MAIN_CLASS JVM_FLAGS... -- ARGUMENTS...
#
# Environment: JAVA_HOME (the JDK to run on), CAIRN_JVM_OPTS (more flags, they win), CAIRN_CLASSPATH (run this class path and build nothing).

die() {
    echo "$name: $*" >&2
    exit 1
}

# Sets java, java_build and java_version (the feature number). The release file of a JDK costs nothing to read; starting java -version does.
find_java() {
    if [ -n "${JAVA_HOME:-}" ]; then
        java=$JAVA_HOME/bin/java
        [ -x "$java" ] || die "JAVA_HOME=$JAVA_HOME has no bin/java: point it at a JDK 17 or newer, or unset it"
    else
        java=$(command -v java) || die "no java on the PATH: install a JDK 17 or newer, or set JAVA_HOME"
    fi
    local release version=
    release=$(dirname "$(dirname "$(readlink -f "$java")")")/release
    [ -r "$release" ] && version=$(sed -n 's/^JAVA_VERSION="\([^"]*\)".*/\1/p' "$release")
    [ -n "$version" ] || version=$("$java" -version 2>&1 | sed -n 's/.* version "\([^"]*\)".*/\1/p')
    java_version=${version%%[.-]*}
    java_build="$release $version"
    case $java_version in
        '' | *[!0-9]*) die "cannot tell the version of $java" ;;
    esac
    [ "$java_version" -ge 17 ] || die "$java is Java $version: 17 or newer is needed"
}

# The modules that the program is made of.
modules() {
    echo wal fsm snapshot engine/{raft,api,network,node,backup,store,remote,core,cli,testkit}
    case $module in
        bench/core) echo bench/core ;;
        bench) echo bench/core engine/kafka-streams bench ;;
    esac
}

# Whether everything that is run is there and no source of a module is newer than its jar, whoever built it, or than the last build from here: Maven
# leaves a jar as it is where only the time of a source changed. Directories count, so that a deleted file is noticed.
is_built() {
    [ -f "$target/classpath" ] || return 1
    local part jar entry sources
    for part in $(modules); do
        sources=("$root/pom.xml" "$root/engine/pom.xml" "$root/$part/pom.xml" "$root/$part/src/main")
        jar=$(module_jar "$part")
        is_newest "$jar" "${sources[@]}" || is_newest "$stamp" "${sources[@]}" || return 1
    done
    local IFS=:
    for entry in $(program_class_path); do
        [ -e "$entry" ] || return 1
    done
}

# Whether the file, the first argument, is there and none of the others, files or trees, is newer.
is_newest() {
    local file=$1
    shift
    [ -f "$file" ] && [ -z "$(find "$@" -newer "$file" -print -quit)" ]
}

# The newest one: a jar of an earlier name or version may lie beside it.
module_jar() {
    local jar newest=
    for jar in "$root/$1/target"/*.jar; do
        case $jar in
            *-tests.jar | *-sources.jar | *-javadoc.jar) ;;
            *) [ -n "$newest" ] && [ ! "$jar" -nt "$newest" ] || newest=$jar ;;
        esac
    done
    echo "$newest"
}

program_class_path() {
    printf '%s:%s' "$(module_jar "$module")" "$(cat "$target/classpath")"
}

build() {
    command -v mvn >/dev/null || die "not built yet, and there is no mvn on the PATH to build it: install Maven 3.8 or newer"
    mkdir -p "$root/engine/target" "$target" || die "cannot write to $target"
    # One build at a time, whichever launcher asks: the modules are shared.
    exec 9>"$root/engine/target/launcher.lock"
    if command -v flock >/dev/null; then
        flock 9
    fi
    if ! is_built; then
        echo "$name: building (once; about a minute, more where the libraries must be fetched)" >&2
        rm -f "$stamp"
        # The stamp carries the time the build began, so that a source changed meanwhile is newer; it appears when the build is complete.
        : >"$stamp.begun"
        if ! mvn -B -f "$root/pom.xml" -pl "$module" -am -Pjars package </dev/null >"$target/launcher.log" 2>&1 9>&-; then
            local reason
            reason=$(sed -n 's/^\[ERROR\] \(.*[^ ].*\)/\1/p' "$target/launcher.log" | grep -E -m 1 -v 'problems were encountered|COMPILATION ERROR' || true)
            # If Maven's JVM does not start, no line is marked as an error.
            [ -n "$reason" ] || reason=$(tail -n 1 "$target/launcher.log")
            die "the build failed: ${reason:-no reason given} (all of it: $target/launcher.log)"
        fi
        mv "$stamp.begun" "$stamp"
    fi
    exec 9>&-
}

# Java knows arguments and the names of files by the locale: nothing but ASCII where none is set, as in most images, or one that is not installed. One
# that is there and has another charset stays.
ensure_charset() {
    local sample=$'\303\251' locale
    [ "${#sample}" = 2 ] || return 0
    case $(locale charmap 2>/dev/null) in
        '' | ANSI_X3.4-1968 | US-ASCII) ;;
        *) return 0 ;;
    esac
    locale=C.UTF-8
    # Older systems do not know that one.
    [ "$(env LC_ALL=$locale locale charmap 2>/dev/null || echo UTF-8)" = UTF-8 ] || locale=en_US.UTF-8
    { export LC_ALL=$locale; } 2>/dev/null
}

# Java refuses two collectors. If a variable mentions another one, ours leaves the flags, with the young generation that was sized for it.
yield_collector() {
    local options="${JAVA_TOOL_OPTIONS:-} ${JDK_JAVA_OPTIONS:-} ${CAIRN_JVM_OPTS:-} ${_JAVA_OPTIONS:-}" word kept=()
    local pattern='-XX:[+](Use(Serial|Parallel|G1|Z|Shenandoah|Epsilon)GC|AggressiveHeap)'
    [[ $options =~ $pattern && " ${flags[*]} " != *" ${BASH_REMATCH[0]} "* ]] || return 0
    for word in "${flags[@]}"; do
        case $word in
            -XX:+Use*GC | -Xmn*) ;;
            *) kept+=("$word") ;;
        esac
    done
    flags=("${kept[@]}")
}

# Adds the class-data archive in the given directory to the flags, which lets the program start about twice as fast. If there is none for this JDK and
# these jars, and archive_main names a class, one is recorded from a run of that class. It holds code, so it is kept only beside the jars.
use_class_archive() {
    local archive=$1/classes-$java_version.jsa key made= options
    options="${JAVA_TOOL_OPTIONS:-} ${JDK_JAVA_OPTIONS:-} ${CAIRN_JVM_OPTS:-} ${_JAVA_OPTIONS:-}"
    [[ ! $options =~ Archive|Xshare|AOT ]] || return 0
    if [ "$java_version" -ge 25 ] && [ -n "${aot_cache:-}" ] && [ -s "$1/$aot_cache" ]; then
        # Java ignores a cache that does not suit the JDK or the jars. Its warning must not go to standard output.
        flags+=("-XX:AOTCache=$1/$aot_cache" '-Xlog:aot*=off' '-Xlog:aot*=warning:stderr')
        return 0
    fi
    [ ! -r "$archive.key" ] || made=$(<"$archive.key")
    [ -n "$made${archive_main:-}" ] || return 0
    key="$java_build $(list_jars)"
    if [ "$made" != "$key" ]; then
        [ -n "${archive_main:-}" ] && [ -w "$1" ] || return 0
        record_class_archive "$archive" "$key" </dev/null >/dev/null 2>&1 || true
    fi
    # Java ignores an archive that does not suit its flags, but would say so on standard output.
    [ ! -s "$archive" ] || flags+=("-XX:SharedArchiveFile=$archive" '-Xlog:cds*=off')
}

# Prints the name, size and time of each jar on the class path.
list_jars() {
    local IFS=:
    # shellcheck disable=SC2086 # split at the colons, and expand a wildcard
    LC_ALL=C TZ=UTC0 ls -lLn ${class_path/%\*/*.jar} 2>/dev/null || true
}

# The archive gets its name only when it is complete and on the disk. The key is written even if the run fails, so that no start tries again.
record_class_archive() {
    rm -f "$1"
    # shellcheck disable=SC2086 # flags are words
    if env -u JAVA_TOOL_OPTIONS -u JDK_JAVA_OPTIONS -u _JAVA_OPTIONS "$java" $needed -XX:+UseSerialGC -XX:-UsePerfData -XX:TieredStopAtLevel=1 \
        "-XX:ArchiveClassesAtExit=$1.$$" -cp "$class_path" "$archive_main"; then
        sync "$1.$$"
        mv -f "$1.$$" "$1"
    fi
    rm -f "$1.$$"
    printf '%s\n' "$2" >"$1.key"
}

# An archive that was unpacked over another leaves the jars of both, of which Java would load a mixture.
check_one_version() {
    local part jar version first=
    for part in wal fsm snapshot core; do
        for jar in "$1/cairn-$part"-[0-9]*.jar; do
            [[ -f $jar && $jar != *-sources.jar && $jar != *-javadoc.jar ]] || continue
            version=${jar##*/cairn-"$part"-}
            version=${version%.jar}
            [ "${first:=$version}" = "$version" ] || die "$1 has jars of both $first and $version: unpack the archive into an empty directory"
        done
    done
}

launch() {
    name=$1 module=$2
    local main=$3
    shift 3
    local flags=()
    while [ "$1" != -- ]; do
        flags+=("$1")
        shift
    done
    shift
    # A closed one would be taken by the next file that Java opens, its own library or the log: in its place, what cannot be read, or written.
    { : 3<&0; } 2>/dev/null || exec 0>/dev/null
    { : 3>&1; } 2>/dev/null || exec 1</dev/null
    : 3>&2 || exec 2>/dev/null
    root=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd -P)
    target=$root/$module/target
    stamp=$target/launcher.stamp
    find_java
    local class_path=${CAIRN_CLASSPATH:-} needed jar_directory=$target
    if [ -f "$root/lib/jvm.flags" ]; then
        # From an archive: all is there.
        [ -n "$class_path" ] || check_one_version "$root/lib"
        class_path=${class_path:-$root/lib/*}
        jar_directory=$root/lib
        needed=$(cat "$root/lib/jvm.flags")
    else
        if [ -z "$class_path" ]; then
            is_built || build
            class_path=$(program_class_path)
        fi
        # The flags every JVM needs stand in one place, the root pom.
        needed=$(sed -n 's/.*<cairn.jvm.flags>\(.*\)<\/cairn.jvm.flags>.*/\1/p' "$root/pom.xml")
    fi
    [ "$java_version" -lt 24 ] || needed="$needed --sun-misc-unsafe-memory-access=allow"
    ensure_charset
    yield_collector
    [ -n "${CAIRN_CLASSPATH:-}" ] || use_class_archive "$jar_directory"
    # shellcheck disable=SC2086 # flags are words
    # Libraries log through SLF4J; that nothing listens is not worth a line on standard error.
    exec "$java" $needed -Dslf4j.internal.verbosity=ERROR "${flags[@]}" ${CAIRN_JVM_OPTS:-} -cp "$class_path" "$main" "$@"
}
