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

array=$(sbatch --parsable --job-name kdrill --array "1-$shards" --requeue \
  --cpus-per-task "${CPUS:-1}" --output "$folder/%a.log" \
  /dev/stdin "$folder" "$shards" "$kdrill" "$@" <<'TASK'
#!/usr/bin/env bash
folder=$1 shards=$2 shard=$SLURM_ARRAY_TASK_ID
exec "${@:3}" --jobs "$SLURM_CPUS_PER_TASK" --shard "$shard/$shards" \
  --results "$folder/$shard-of-$shards.jsonl"
TASK
)

# afterany: a swarm's shard exits with 1 on a violation, and the merge names unfinished shards.
sbatch --parsable --job-name kdrill-merge --dependency "afterany:${array%%;*}" \
  --output "$folder/report.txt" --error "$folder/merge.log" \
  /dev/stdin "$folder" "$shards" "$kdrill" <<'MERGE'
#!/usr/bin/env bash
exec "$3" merge "$1"/*-of-"$2".jsonl
MERGE
