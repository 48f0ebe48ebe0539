# shellcheck shell=sh disable=SC2154
# hand-over.sh SECONDS runs before a server stops. A primary first passes its role on, which loses no write.
. /config/common.sh
deadline=$(($(date +%s) + $1))

# A primary without replicas has no successor, as when the release is uninstalled.
has_replicas() { ask 127.0.0.1 6379 info replication | grep -q '^connected_slaves:[1-9]'; }

while :; do
	case $(role_of 127.0.0.1) in
	master)
		has_replicas || exit 0
		for sentinel in $sentinels; do
			[ "$(ask "$sentinel" 26379 sentinel failover "$name" coordinated)" != OK ] || break
		done
		;;
	slave)
		# The sentinels' last steps save the new role, and send the clients on.
		[ "$(named_primary)" = "$me" ] || { ask 127.0.0.1 6379 config rewrite; exit 0; }
		;;
	*) exit 0 ;;
	esac
	if [ "$(date +%s)" -ge $deadline ]; then
		echo "no other server became the primary within $1 s; see SENTINEL CKQUORUM and HISTORY" >&2
		exit 1
	fi
	sleep 1
done
