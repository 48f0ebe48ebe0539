# shellcheck shell=sh disable=SC2154
# cli.sh ARGUMENT... is valkey-cli with the fleet's sentinels, password and certificates.
. /config/common.sh
if [ -f /data/sentinel.conf ]; then log_in 26379; else log_in 6379; fi
exec $fleet "$@"
