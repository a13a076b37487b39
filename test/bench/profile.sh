#!/bin/bash
# Where the servers' processor time goes under one load: by node, by component and by function.
#
#   test/bench/profile.sh [-c CLIENTS] [-T SECONDS] [-s SCALE] [-e] [-o FILE] LOAD
#
# LOAD   tpcb | point    pgbench, prepared, at scale -s
#        init            pgbench -i at scale -s
#        oltp_...        that script of sysbench, on 4 tables of 10,000 rows
#        FILE            a script for pgbench, on pgbench's tables
# -e     the clients connect elsewhere: to a node that does not lead the shard
# -o     keeps the samples, for `perf report -i FILE`
#
# Starts three nodes on loopback from SHERD_BIN (build/release/bin), which must lie in its build folder: the objects
# there tell the source folder of each function. PGOPTIONS reaches the clients. Needs perf (Debian: linux-perf).
set -euo pipefail

usage() {
    sed -n '2,/^set/s/^# \{0,1\}//p' "$0" >&2
    exit 2
}

clients=32 seconds=10 scale=1 elsewhere='' samples=''
while getopts c:T:s:eo: option; do
    case $option in
    c) clients=$OPTARG ;;
    T) seconds=$OPTARG ;;
    s) scale=$OPTARG ;;
    e) elsewhere=yes ;;
    o) samples=$OPTARG ;;
    *) usage ;;
    esac
done
shift $((OPTIND - 1))
[ $# = 1 ] || usage
command -v perf >/dev/null || usage

root=$(cd "$(dirname "$0")/../.." && pwd)
bin=${SHERD_BIN:-$root/build/release/bin}
dir=$(mktemp -d)
samples=${samples:-$dir/perf.data}
trap '"$bin/sherd" local down --dir "$dir/cluster" >/dev/null || true; rm -rf "$dir"' EXIT

export PGHOST=127.0.0.1 PGUSER=sherd PGDATABASE=sherd PGPORT
PGPORT=$(PYTHONPATH=$root/test/integration python3 -c 'import ports; print(ports.free_port_range(3))')
"$bin/sherd" local up --nodes 3 --dir "$dir/cluster" --sql-port "$PGPORT" >/dev/null
# A node learns who leads by a request.
leader=$(psql -XAtq -c 'CREATE TABLE first AS SELECT 1' -c 'SELECT max(leader_node) FROM sherd_shards')
node=$leader
[ -z "$elsewhere" ] || node=$((leader % 3 + 1))
PGPORT=$((PGPORT + 10 * (node - 1)))

prepare=(pgbench -i -q -s "$scale")
load=(pgbench -n -M prepared -c "$clients" -j 2 -T "$seconds")
case $1 in
tpcb) ;;
point) load+=(-S) ;;
init) load=("${prepare[@]}") prepare=(true) ;;
oltp_*)
    sysbench=(sysbench "$1" --db-driver=pgsql "--pgsql-host=$PGHOST" "--pgsql-port=$PGPORT" --pgsql-user=sherd
        --pgsql-db=sherd --tables=4 --table-size=10000)
    prepare=("${sysbench[@]}" prepare)
    load=("${sysbench[@]}" "--threads=$clients" "--time=$seconds" run)
    ;;
*)
    [ -f "$1" ] || usage
    load+=(-f "$1")
    ;;
esac

quietly() {
    "$@" >"$dir/output" 2>&1 || {
        cat "$dir/output" >&2
        exit 1
    }
}

pids=$(awk 'FNR == 1 { print $1 }' "$dir"/cluster/node*/pid | paste -sd,)
quietly "${prepare[@]}"
quietly perf record -e cpu-clock -c 500000 -o "$samples" -p "$pids" -- "${load[@]}"
echo "Node $leader leads the shard, the clients are at node $node."
grep -E '^tps|^done in|transactions:|ignored errors:' "$dir/output" | tr -s ' '
count=$(sed -nE 's/^(number of transactions actually processed| *transactions): *([0-9]+).*/\2/p' "$dir/output")

# Without its plugin, nm reads the ordinary code of an object, which has the static functions too.
(cd "$bin/.." && find . -name '*.o' -not -path './test/*' -not -path './client/*' -exec nm -A --defined-only --plugin /dev/null {} +) \
    >"$dir/functions" 2>/dev/null
perf script -i "$samples" -F pid,period,ip,sym,dso | awk -v pids="$pids" -v count="${count:-1}" '
    function table(title, sums, most,    name, sorted) {
        printf "\n share  us a transaction  %s\n", title
        fflush()
        sorted = "sort -rn | sed -n 1," most "p"
        for (name in sums)
            printf "%5.1f%%  %16.1f  %s\n", 100 * sums[name] / total, sums[name] / 1000 / count, name | sorted
        close(sorted)
    }
    BEGIN { for (i = split(pids, list, ","); i > 0; i--) node[list[i]] = i }
    NR == FNR { # ./router/CMakeFiles/sherd_router.dir/exec/scan.c.o:0000000000000000 t name
        if ($2 !~ /^[tT]$/) next
        sub(/^\.\//, "", $1); sub(/CMakeFiles\/[^\/]*\//, "", $1); sub(/\/[^\/]*$/, "/", $1)
        shared = ($3 in folder) && folder[$3] != $1
        folder[$3] = shared ? "a name in several folders" : $1
        next
    }
    {
        part = $NF; gsub(/.*\/|[][()]/, "", part); sub(/\..*/, "", part)
        if (part == "sherdd" && ($4 in folder)) part = folder[$4]
        total += $2; nodes[node[$1]] += $2; parts[part] += $2; functions[$4 "  (" part ")"] += $2
    }
    END { table("node", nodes, 3); table("component", parts, 20); table("function", functions, 40) }
' "$dir/functions" -
