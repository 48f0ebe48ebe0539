# shellcheck shell=sh disable=SC2154
# hand-over.sh SECONDS runs before a server stops. A primary first passes its role on, which loses no write.
# SIGTERM does so too, but waits only seconds, and not for the replicas that its successor needs.
. /config/common.sh
deadline=$(($(date +%s) + $1))
log_in 6379
if is_after_0_4; then
	$fleet hand-over 127.0.0.1:6379 --servers "$(addresses 6379 "$servers")" --timeout "$1"
	# If strict mode has begun with this failover, the fleet is not healthy until this replica has it too.
	minimum=$(sync_minimum /config/server.conf)
	if [ "$minimum" != 0 ] && [ "$(sync_minimum "$settings")" = 0 ]; then
		send 127.0.0.1 6379 config set min-sync-replicas "$minimum"
	fi
	# A server that is not ready is of no use to the fleet, and may be the very reason why that is not healthy.
	if $fleet check-ready 127.0.0.1:6379 --timeout 5; then linger $((deadline - $(date +%s))); fi
	exit
fi

# This pod is of release 0.4.0, which has neither that task nor a record of its settings.
replace "$applied" <"$settings"
while send 127.0.0.1 6379 info replication | grep -q '^connected_slaves:[1-9]' || [ "$(named_primary)" = "$me" ]; do
	[ "$(date +%s)" -lt $deadline ] || { echo "no other server became the primary within $1 s" >&2; exit 1; }
	for sentinel in $sentinels; do
		send 127.0.0.1 6379 role | grep -qx master || break
		[ "$(send "$sentinel" 26379 sentinel failover "$name" coordinated)" != OK ] || break
	done
	sleep 1
done
send 127.0.0.1 6379 config rewrite
