#!/usr/bin/env bash
# Runs a sweep or swarm as shards under GNU parallel, then prints the merged report.
#
#   recipes/parallel.sh FOLDER SHARDS sweep|swarm [OPTION]...
#
# FOLDER receives one results file per shard. Run the same command again to resume.
# KDRILL names the binary. GNU parallel reads its own options from PARALLEL: for machines that
# share the working folder, set PARALLEL='--sshloginfile hosts --workdir .'.
set -euo pipefail

if [ $# -lt 3 ]; then
  echo "usage: $0 FOLDER SHARDS sweep|swarm [OPTION]..." >&2
  exit 2
fi
kdrill=${KDRILL:-kdrill} folder=$1 shards=$2
shift 2
mkdir -p "$folder"

# shellcheck source=recipes/options.sh
source "$(dirname "$0")/options.sh"
split_options "$@"

# One command per line. Passing them as input keeps parallel from expanding {…} in an option.
files=() commands=()
for shard in $(seq "$shards"); do
  files+=("$folder/$shard-of-$shards.jsonl")
  command=$(printf '%q ' "$kdrill" "${shard_options[@]}" --jobs 1 --shard "$shard/$shards" --results "${files[-1]}")
  commands+=("$command; $FINISHED")
done

if ! printf '%s\n' "${commands[@]}" | parallel >&2; then
  echo "error: a shard failed, so there is no report" >&2
  exit 2
fi
exec "$kdrill" merge "${files[@]}" "${merge_options[@]}"
