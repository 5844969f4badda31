#!/usr/bin/env bash
# Submits a sweep or swarm as a Slurm job array, and a job that merges it into FOLDER/report.txt.
#
#   recipes/slurm.sh FOLDER SHARDS sweep|swarm [OPTION]...
#
# Prints the id of the merge job. The working folder, FOLDER and the binary (KDRILL) must be on a
# shared file system. A requeued task resumes, and so does submitting the same command again.
# CPUS sets the cores per task; sbatch reads SBATCH_PARTITION, SBATCH_TIMELIMIT and others itself.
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

# The merge needs a mark from every task of this submission, so that old results give no report.
rm -f "$folder"/*.finished "$folder/report.txt"
array=$(sbatch --parsable --job-name kdrill --array "1-$shards" --requeue \
  --cpus-per-task "${CPUS:-1}" --output "$folder/%a.log" \
  /dev/stdin "$folder" "$shards" "$FINISHED" "$kdrill" "${shard_options[@]}" <<'TASK'
#!/usr/bin/env bash
folder=$1 shards=$2 finished=$3 shard=$SLURM_ARRAY_TASK_ID
"${@:4}" --jobs "$SLURM_CPUS_PER_TASK" --shard "$shard/$shards" \
  --results "$folder/$shard-of-$shards.jsonl"
eval "$finished" && touch "$folder/$shard.finished"
TASK
)

sbatch --parsable --job-name kdrill-merge --dependency "afterany:${array%%;*}" \
  --output "$folder/merge.log" \
  /dev/stdin "$folder" "$shards" "$FINISHED" "$kdrill" "${merge_options[@]}" <<'MERGE'
#!/usr/bin/env bash
for shard in $(seq "$2"); do
  if [ ! -e "$1/$shard.finished" ]; then
    echo "error: shard $shard failed, so there is no report; see $1/$shard.log" >&2
    exit 2
  fi
done
"$4" merge "$1"/*-of-"$2".jsonl "${@:5}" >"$1/report.unfinished"
status=$?
(exit "$status")
eval "$3" && mv "$1/report.unfinished" "$1/report.txt"
rm -f "$1/report.unfinished"
exit "$status"
MERGE
