#!/usr/bin/env bash
# Runs both recipes for real, and compares their reports with those of single runs.
#
#   sudo recipes/check.sh target/release/kdrill
#
# Needs root and Debian's parallel, slurm-wlm, munge and iproute2. The one-node cluster has its own
# configuration and key in a temporary folder, and a network namespace with only loopback in it.
set -euo pipefail

if [ $# -ne 1 ]; then
  echo "usage: $0 KDRILL" >&2
  exit 2
fi
if [ -z "${KDRILL_CHECK_ISOLATED:-}" ]; then
  KDRILL_CHECK_ISOLATED=1 exec unshare --net --uts "$0" "$@"
fi
ip link set lo up
# Slurm resolves names with AI_ADDRCONFIG, for which 127.0.0.1 alone does not count as IPv4.
ip address add 127.0.0.2/8 dev lo
hostname localhost

recipes=$(dirname "$(realpath "$0")")
KDRILL=$(realpath "$1")
work=$(mktemp -d)
export KDRILL SLURM_CONF=$work/slurm.conf XDG_STATE_HOME=$work PARALLEL_HOME=$work
cd "$work"

daemons=()
finish() {
  local status=$?
  if [ ${#daemons[@]} -gt 0 ]; then
    [ "$status" -eq 0 ] || { timeout 10 scancel --me || true; tail -n 20 ./*.log; }
    kill "${daemons[@]}" || true
    wait
  fi
  rm -rf "$work"
}
trap finish EXIT

# Waits up to five minutes for a command to succeed.
await() {
  for _ in $(seq 600); do
    if "$@"; then return; fi
    sleep 0.5
  done
  echo "timed out: $*" >&2
  return 1
}
node_is_idle() { [ "$(sinfo --noheader --format %t)" = idle ]; }
queue_is_empty() { [ -z "$(squeue --noheader)" ]; }

start_slurm() {
  chmod 755 .
  mkdir state spool
  mungekey --create --keyfile munge.key
  cat >slurm.conf <<CONF
ClusterName=kdrill
SlurmctldHost=localhost(127.0.0.1)
CommunicationParameters=NoCtldInAddrAny,NoInAddrAny
AuthType=auth/munge
AuthInfo=socket=$work/munge.socket
SlurmUser=root
StateSaveLocation=$work/state
SlurmdSpoolDir=$work/spool
SlurmctldPidFile=$work/slurmctld.pid
SlurmdPidFile=$work/slurmd.pid
SlurmdParameters=config_overrides
ProctrackType=proctrack/linuxproc
TaskPlugin=task/none
SelectType=select/cons_tres
SelectTypeParameters=CR_CPU
MpiDefault=none
MailProg=/bin/true
NodeName=localhost NodeAddr=127.0.0.1 CPUs=2
PartitionName=main Nodes=localhost Default=YES State=UP
CONF
  munged --foreground --key-file "$work/munge.key" --socket "$work/munge.socket" \
    --pid-file "$work/munged.pid" --seed-file "$work/munged.seed" >munged.log 2>&1 &
  daemons+=($!)
  await test -S munge.socket
  slurmctld -D >slurmctld.log 2>&1 &
  daemons+=($!)
  slurmd -D >slurmd.log 2>&1 &
  daemons+=($!)
  await node_is_idle
  echo "$(sinfo --version), listening on $(ss -Hltn | awk '{ print $4 }' | sort | xargs)"
}

# compare NAME SHARDS sweep|swarm [OPTION]...
compare() {
  local name=$1 shards=$2
  shift 2
  "$KDRILL" "$@" >"$name.txt"
  test -s "$name.txt"
  "$recipes/parallel.sh" "parallel $name" "$shards" "$@" | cmp - "$name.txt"
  echo "$name: $shards shards under GNU parallel equal a single run"
  "$recipes/slurm.sh" "slurm $name" "$shards" "$@" >/dev/null
  await queue_is_empty
  cmp "slurm $name/report.txt" "$name.txt"
  echo "$name: $shards tasks of a Slurm job array equal a single run"
}

cat >outage.toml <<'TOML'
scenario = { title = "A short outage", duration = "8s" }
cluster = { brokers = 3 }
topic = [{ name = "orders", partitions = 3, replication-factor = 3 }]
timeline = [{ at = "1s", do = "link cut app *" }, { at = "3s", do = "link heal app *" }]
expect = [{ metric = "ledger.records-refused", equals = 0 }]

[[producer]]
name = "app"
config.max.block.ms = 200
load = [{ topic = "orders", rate = 200, arrival = "poisson", value = { bytes = 1024 } }]
TOML

parallel --version | sed -n 1p
start_slurm
memory=producer.app.config.buffer.memory
compare grid 4 sweep outage.toml --vary "$memory=128KiB..2MiB:x2" --seeds 3 \
  --vary 'producer.app.load.1.value={ bytes = 512 },{ bytes = 1024 }' --metric 'ledger.records-refused'
compare find 2 sweep outage.toml --find "$memory=64KiB..4MiB:16KiB" --vary timeline.2.at=2s,3s,5s
compare swarm 3 swarm --runs 7 --seed 5
