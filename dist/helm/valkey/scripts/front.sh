# shellcheck shell=sh disable=SC2154
# Starts a front port, which forwards its connections to the current primary. The argument is the drain's time in seconds.
trap 'exit 0' TERM # Process 1 gets only the signals that it traps.
. /config/common.sh
bind=0.0.0.0
# A pod with an IPv6 address other than loopback and link-local may be reached by it.
! grep -qE '^[0-9a-f]{32} [0-9a-f]+ [0-9a-f]+ 00 ' /proc/net/if_inet6 2>/dev/null || bind=$bind,::
export VALKEY_FRONT_SENTINEL_AUTH="$password"
if [ -s /secret/http-token ]; then
	VALKEY_FRONT_HTTP_TOKEN=$(cat /secret/http-token)
	export VALKEY_FRONT_HTTP_TOKEN
fi
drain_ms=$((${1:-0} * 1000))
set --
if is_after_0_4; then set -- --keep-sessions --http-port 8379 --http-bind $bind; fi
if valkey-sentinel --help 2>&1 | grep -q -e --drain-milliseconds; then set -- "$@" --drain-milliseconds $drain_ms; fi
# Clients wait out the failover after a crash, but no longer than the hour that the option allows.
wait_ms=$((down_after_ms + 10000))
[ $wait_ms -le 3600000 ] || wait_ms=3600000
# With a recovery time, the front port knows its wait from the sentinels.
[ -n "$recovery_ms" ] || set -- "$@" --wait-milliseconds $wait_ms
# shellcheck disable=SC2086
exec valkey-sentinel front --sentinels "$(echo "$sentinels" | tr ' ' ,)" --name "$name" --bind $bind --port 6379 \
	$tls "$@"
