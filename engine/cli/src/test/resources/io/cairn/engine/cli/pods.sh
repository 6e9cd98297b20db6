# Follows network.sh. Stands in for Kubernetes: runs the manifest's command (the file "command") in pods that have its mounts, get a new address at
# each start, and are found by name. $STARTUP, $LIVENESS and $READINESS are the manifest's probes, as PORT/PATH.
declare -A address
starts=30
cluster=cairn-0.cairn.test.svc:24000,cairn-1.cairn.test.svc:24000

# graft DIRECTORY: gives it a subdirectory cairn, and keeps everything else in it
graft() {
    local copy entry
    copy=$(mktemp -d /run/graft.XXXXXX)
    mkdir "$copy/cairn"
    for entry in "$1"/*/; do
        if [ -d "$entry" ] && mkdir "$copy/$(basename "$entry")" 2>/dev/null; then mount --rbind "$entry" "$copy/$(basename "$entry")"; fi
    done
    mount --rbind "$copy" "$1"
}

publish_names() {
    local id
    for id in "${!address[@]}"; do echo "${address[$id]} cairn-$id.cairn.test.svc"; done >hosts
}

# pod ID: the ConfigMap's value is $until, if that is set
pod() {
    starts=$((starts + 1))
    host "p$starts" $starts
    address[$1]=10.77.0.$starts
    publish_names
    mkdir -p "volume$1/lost+found"
    env POD_NAME="cairn-$1" POD_NAMESPACE=test ${until:+BOOTSTRAP_UNTIL=$until} nsenter --net="/run/netns/p$starts" unshare -m bash -ec '
        mount --bind "volume$0" /var/lib/cairn
        mount -t tmpfs -o size=1g tmpfs /dev/shm
        exec bash -euc "$(cat command)"' "$1" >"member$1.log" 2>&1 &
    pid[$1]=$!
}

# delete ID: the member must exit with 0
delete() {
    kill "${pid[$1]}"
    wait "${pid[$1]}"
    unset "address[$1]"
    publish_names
}

# probe ID PORT/PATH
probe() { on client curl -sf --noproxy '*' -m 5 -o /dev/null "http://${address[$1]}:$2"; }

# await_ready ID...
await_ready() {
    local id
    for id; do
        await probe "$id" "$STARTUP"
        await probe "$id" "$READINESS"
        probe "$id" "$LIVENESS"
    done
}

host client 20
: >hosts
mount --bind hosts /etc/hosts
graft /var/lib
graft /opt
mkdir -p /opt/cairn/engine /run/cairn
ln -s "$(dirname "$CAIRN")" /opt/cairn/engine/bin
cp secret /run/cairn/secret
