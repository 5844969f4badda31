# shellcheck shell=bash disable=SC2034,SC2016
# What parallel.sh and slurm.sh share.

# Succeeds after a shard that has finished. Its exit codes 1 and 3 are results, which the merge repeats.
FINISHED='case $? in 0 | 1 | 3) true ;; *) false ;; esac'

# Puts the options of the report in merge_options, and all others in shard_options.
split_options() {
  shard_options=() merge_options=()
  while [ $# -gt 0 ]; do
    case $1 in
      --format | --output | -o) merge_options+=("$1" "${2:?$1 needs a value}") && shift ;;
      --format=* | --output=*) merge_options+=("$1") ;;
      *) shard_options+=("$1") ;;
    esac
    shift
  done
}
