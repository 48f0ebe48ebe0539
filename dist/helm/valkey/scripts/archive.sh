# shellcheck shell=sh disable=SC2154,SC2086
# archive.sh TASK [OPTION...] is valkey-archive with the fleet's archive, sentinels, password and certificates. The task
# forget works in any pod, and the others in the archivers'.
trap 'exit 0' TERM # Process 1 gets only the signals that it traps.
. /config/common.sh
command -v valkey-archive >/dev/null || { echo "an archive needs an image newer than release 0.7.0" >&2; exit 1; }
task=${1:?give a task: list, verify, dump, restore or forget}
shift
case $task in
run | restore | forget) set -- ${fleet#valkey-cli} "$@" ;;
esac
[ "$task" != forget ] || exec valkey-archive forget "$@"

[ -n "${ARCHIVE:-}" ] || { echo "$task works only in an archiver's pod, which archive.to creates" >&2; exit 1; }
[ "$INSTANCE_CREDENTIALS" != true ] || set -- --s3-instance-credentials "$@"
cd "$TMPDIR"
[ "$task" != run ] || exec valkey-archive run --to "$ARCHIVE" "$@"
exec valkey-archive "$task" --from "$ARCHIVE" "$@"
