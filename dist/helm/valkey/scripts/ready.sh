# shellcheck shell=sh disable=SC2154
# A server's readiness probe. Updates and evictions go on to the next pod as soon as it passes.
. /config/common.sh
log_in 6379
verdict=$($fleet check-ready 127.0.0.1:6379 2>&1) && exit
echo "$verdict"
is_after_0_4 || echo "this chart needs an image newer than release 0.4.0"
# The fleet may get a new password a minute before this pod's copy of the secret does.
echo "$verdict" | grep -q WRONGPASS
