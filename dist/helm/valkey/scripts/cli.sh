# shellcheck shell=sh disable=SC2154
# cli.sh ARGUMENT... is valkey-cli with the fleet's sentinels and password, for kubectl exec.
. /config/common.sh
export VALKEYCLI_AUTH="$password"
exec valkey-cli --sentinel "$(echo "$sentinels" | sed 's/ /:26379,/g'):26379" --primary-name "$name" "$@"
