# shellcheck shell=sh disable=SC2154
# Has the sentinels forget the pods that the values no longer have. That fails quietly while any other pod is down.
. /config/common.sh
log_in 26379
$fleet forget-retired --servers "$(addresses 6379 "$servers")" --timeout 30 2>/dev/null | grep -v '^Nothing to do'
