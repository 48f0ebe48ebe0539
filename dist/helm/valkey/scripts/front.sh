# shellcheck shell=sh disable=SC2154
# Starts a front port, which forwards its connections to the current primary.
. /config/common.sh
bind=0.0.0.0
# A pod with an IPv6 address other than loopback and link-local may be reached by it.
! grep -qE '^[0-9a-f]{32} [0-9a-f]+ [0-9a-f]+ 00 ' /proc/net/if_inet6 2>/dev/null || bind=$bind,::
export VALKEY_FRONT_SENTINEL_AUTH="$password"
exec valkey-sentinel front --sentinels "$(echo "$sentinels" | tr ' ' ,)" --name "$name" --bind $bind --port 6379
