# Functions for the scripts of NetworkTest. They run in network, mount and process namespaces of their own, so no packet can leave and nothing
# outlives the script. Hosts are network namespaces on one bridge, 10.77.0.0/24.
set -eEu -o pipefail
trap 'fail "line $LINENO: $BASH_COMMAND"' ERR
declare -A pid
exec 3>&1

fail() {
    exec >&3
    echo "failed: $*"
    tail -n 25 ./*.log 2>/dev/null | cut -c 1-400
    exit 1
}

# await COMMAND...: until it succeeds, for at most a minute
await() {
    local deadline=$((SECONDS + 60))
    until "$@"; do
        ((SECONDS < deadline)) || fail "timed out: $*"
        sleep 0.1
    done
}

on() { nsenter --net="/run/netns/$1" "${@:2}"; }

space() {
    ip netns add "$1"
    on "$1" ip link set lo up
}

# host NAME NUMBER: 10.77.0.NUMBER, with vNAME as its port of the bridge
host() {
    space "$1"
    ip link add "v$1" type veth peer name eth0 netns "$1"
    ip link set "v$1" master br0 up
    on "$1" ip addr add "10.77.0.$2/24" dev eth0
    on "$1" ip link set eth0 up
}

# container NAME HOST: 10.78.0.2 behind that host, which masquerades it with random ports
container() {
    space "$1"
    ip link add inside netns "$2" type veth peer name eth0 netns "$1"
    on "$2" ip addr add 10.78.0.1/24 dev inside
    on "$2" ip link set inside up
    on "$2" bash -c 'echo 1 >/proc/sys/net/ipv4/ip_forward'
    on "$1" ip addr add 10.78.0.2/24 dev eth0
    on "$1" ip link set eth0 up
    on "$1" ip route add default via 10.78.0.1
    rule "$2" nat postrouting 100 'oifname "eth0" masquerade random'
}

# rule HOST TYPE HOOK PRIORITY RULE
rule() { on "$1" nft "add table ip t; add chain ip t $2_$3 { type $2 hook $3 priority $4; }; add rule ip t $2_$3 $5"; }

# drop HOST MATCH: incoming packets, before fragments are reassembled
drop() { rule "$1" filter prerouting -500 "$2 drop"; }

# delay HOST MILLISECONDS: in each direction, in user space, because not every kernel has netem
delay() {
    ip tuntap add "a$1" mode tap
    ip tuntap add "b$1" mode tap
    ip link add "br$1" type bridge
    ip link set "br$1" up
    ip link set "v$1" master "br$1"
    ip link set "a$1" master "br$1" up txqueuelen 10000
    ip link set "b$1" master br0 up txqueuelen 10000
    vde_switch --daemon --hub --tap "a$1" --sock "/run/vde-$1" </dev/null >"switch-$1.log" 2>&1
    await test -S "/run/vde-$1/ctl"
    sleep infinity | wirefilter -v "/run/vde-$1:tap://b$1" -d "$2" >"wire-$1.log" 2>&1 &
}

# capture: appends every UDP datagram on the bridge to captured/SOURCE_PORT-DESTINATION_PORT. tcpdump does not run in a user namespace.
capture() {
    ip link set br0 promisc on
    python3 -c '
import os, socket, struct
wire = socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM, socket.htons(3))
wire.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 1 << 24)
wire.bind(("br0", 3))
os.mkdir("captured")
while True:
    packet = wire.recv(65536)
    if packet[0] == 0x45 and packet[9] == socket.IPPROTO_UDP:
        with open("captured/%d-%d" % struct.unpack("!HH", packet[20:24]), "ab") as file:
            file.write(packet)
' >capture.log 2>&1 &
    await test -d captured
}

# credentials NAME: sets the options for that certificate if there is a CA, and otherwise for the secret
credentials() {
    credentials=(--secret-file secret)
    [ ! -e ca.pem ] || credentials=(--cacert ca.pem --cert "$1.pem" --key "$1.key")
}

# member ID HOST [OPTION...]
member() {
    local -a credentials
    credentials member-$1
    nsenter --net="/run/netns/$2" "$CAIRN" node --id "$1" --members "$members" --data-dir "data$1" --profile small "${credentials[@]}" --bootstrap \
        --set "cluster.election.timeout.min=${ELECTION_MS}ms" --set "cluster.election.timeout.max=$((2 * ELECTION_MS))ms" "${@:3}" \
        >"member$1.log" 2>&1 &
    pid[$1]=$!
}

await_leader() {
    await grep -qs READY member0.log
    await grep -qs READY member1.log
    await grep -qs READY member2.log
    await grep -qs ' leads in term ' member?.log
}

# cairn ARGUMENT...: on the host named client
cairn() {
    local -a credentials
    credentials operator
    on client timeout 100 "$CAIRN" "$@" --cluster "$cluster" "${credentials[@]}" 2>>client.log
}

# load ROWS VALUE_BYTES: every row is acknowledged
load() {
    awk -v rows="$1" -v bytes="$2" 'BEGIN { for (i = 0; i < bytes; i++) pad = pad "v"; for (i = 0; i < rows; i++) printf "k%07d\t%s%d\n", i, pad, i }' >rows
    cairn kv load rows --timeout 90s >load.log
    grep -q "acked $1\$" load.log
    echo "loaded $1"
}

# Every acknowledged row is there after the leader has been killed.
verify() {
    local leader
    leader=$(grep -o ' leads in term [0-9]*' member?.log | sort -k 5 -n | tail -n 1 | cut -c 7)
    kill -9 "${pid[$leader]}"
    wait "${pid[$leader]}" 2>/dev/null || true
    cairn kv scan --timeout 90s >scanned
    cmp rows scanned
    echo "nothing lost"
}

mount -t tmpfs tmpfs /run
mount -t tmpfs -o size=3g tmpfs /dev/shm
ip link add br0 type bridge
ip link set br0 up
mkdir -p tmp
head -c 32 /dev/urandom | base64 >secret
members=0=10.77.0.10:24000,1=10.77.0.11:24000,2=10.77.0.12:24000
cluster=10.77.0.10:24000,10.77.0.11:24000,10.77.0.12:24000
