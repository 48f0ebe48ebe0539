# shellcheck shell=sh disable=SC2154
# Starts a server. Its settings and declared users come from the chart at every start; its role, and the users that
# clients have added, stay on the volume.
. /config/common.sh
. /config/logins.sh
conf=/data/valkey.conf
log=/data/appendonlydir

# has_foreign_set succeeds if the data comes from another release or namespace, and may have been in strict mode there.
has_foreign_set() {
	owner=$(value_of replica-announce-ip "$applied")
	if [ -n "$owner" ]; then
		[ "${owner#*.}" != "$POD_DOMAIN" ] && grep -qsiE '^ *min-sync-replicas +[1-9]' "$applied" $conf
	else
		grep -ahs '^#SET:.*\.svc\.' $log/*.incr.aof | tail -n 1 | grep -qvF ".$POD_DOMAIN"
	fi
}

# dump_data writes the volume's keys to /data/adopting/dump.rdb, and prints how many they are.
dump_data() {
	source=$log
	[ "$(value_of appendonly "$applied")" != no ] || source=/data/dump.rdb
	rm -rf /data/adopting
	mkdir /data/adopting
	[ ! -e $source ] || valkey-check-aof --dump /data/adopting/dump.rdb --at now $source
}

# refuse_empty HOST ends the start of a copied replica if its primary's volume was not restored, and would wipe this
# one. A primary that comes after the wait finds this server's data, and does not start empty.
refuse_empty() {
	for _ in $(seq 30); do
		info=$(send "$1" 6379 info persistence keyspace)
		! echo "$info" | grep -q '^loading:' || break
		sleep 1
	done
	if echo "$info" | grep -qx loading:0 && ! echo "$info" | grep -q '^db[0-9]' &&
		dump_data | grep -q ' with [1-9][0-9]* key'; then
		echo "this restored volume has keys, and its primary $1 has none: restore the volumes of all servers" >&2
		exit 1
	fi
	rm -rf /data/adopting
}

# drop_history keeps the keys alone. Strict mode's records name the original's servers, and this release's sentinels
# would take those over. The dump exists until all is done, so an interrupted start goes on from it.
drop_history() {
	if [ ! -f /data/adopted.rdb ]; then
		dump_data
		[ -f /data/adopting/dump.rdb ] || return 0
		mv /data/adopting/dump.rdb /data/adopted.rdb
	fi
	rm -rf $log /data/dump.rdb /data/adopting
	mkdir $log
	ln /data/adopted.rdb /data/dump.rdb
	ln /data/adopted.rdb $log/appendonly.aof.1.base.rdb
	echo 'file appendonly.aof.1.base.rdb seq 1 type b' | replace $log/appendonly.aof.manifest
	rm /data/adopted.rdb
}

# set_sync_minimum ROLE NUMBER sets it on the running servers that have that role.
set_sync_minimum() {
	for host in $servers; do
		if send "$host" 6379 role | grep -qx "$1"; then
			echo "min-sync-replicas $2 for $host: $(send "$host" 6379 config set min-sync-replicas "$2")"
		fi
	done
}

# introduce_mode passes a switch of strict mode on to the running servers, because a strict primary needs strict
# replicas. So it begins on the replicas, one of which takes over when the primary's pod is replaced. It ends on the
# primary first.
introduce_mode() {
	[ -s "$applied" ] || return 0
	former=$(sync_minimum "$applied") minimum=$(sync_minimum "$settings")
	if [ "$former" = 0 ] && [ "$minimum" != 0 ]; then
		set_sync_minimum slave "$minimum"
	elif [ "$former" != 0 ] && [ "$minimum" = 0 ]; then
		set_sync_minimum master 0
		set_sync_minimum slave 0
	fi
}

# upstream prints the arguments of replicaof, or nothing for a primary.
upstream() {
	if [ ! -f $conf ]; then
		found=$($fleet find-primary --founder "$me:6379" --servers "$(addresses 6379 "$servers")") || exit
		[ "$found" = "$me 6379" ] || echo "$found"
		return
	fi
	saved=$(value_of replicaof $conf | tr -d '"')
	[ -n "$saved" ] || return 0
	host=$(in_this_release "${saved% *}")
	[ "$host" = "${saved% *}" ] || refuse_empty "$host"
	# Beyond the first three, a server may have been scaled away. The sentinels then know it only from the primary.
	if [ "${POD_NAME##*-}" -ge 3 ] && is_after_0_4 && $fleet find-primary --timeout 5; then
		return
	fi
	echo "$host ${saved#* }"
}

# budget_line holds the kept files to half of the claim on a volume that ignores its size and shares the node's disk.
# It leaves the default where that is lower, or follows a limit in the values, or where the data could no longer be set
# aside.
budget_line() {
	if grep -qi '^ *set-aside-max-bytes' /config/server.conf; then return; fi
	used_kib=$(du -skc /data/appendonlydir/*.* /data/dump.rdb /data/set-aside 2>/dev/null | tail -n 1 | cut -f 1)
	if [ $((used_kib * 1024 * 4)) -gt "$claim_bytes" ]; then return; fi
	df -Pk /data | tail -n 1 | while read -r _ total_kib _ free_kib _; do
		budget=$((claim_bytes / 2))
		if [ $((total_kib * 1024)) -gt $((claim_bytes * 2)) ] && [ $((free_kib * 1024 * 3 / 4)) -gt $budget ]; then
			echo "kept-max-bytes $budget"
		fi
	done
}

# prepare writes the files with which the server starts. It may wait long for the other pods.
prepare() {
	touch "$applied"
	# A container of release 0.4.0 that restarts has its former settings only here.
	[ -s "$applied" ] || [ ! -f "$settings" ] || replace "$applied" <"$settings"
	{
		# Releases up to 0.5.0 do not start with this line.
		if valkey-cli --help 2>&1 | grep -q set-aside; then echo "set-aside yes"; fi
		# Releases up to 0.6.0 have no budget for replaced files, and could fill the volume with them.
		if grep -qa kept-max-bytes "$(command -v valkey-server)"; then
			printf '%s\n' "aof-timestamp-enabled yes" "aof-keep-replaced-seconds 3600"
			budget_line
		fi
		cat /config/server.conf
		[ ! -d /users ] || cat /users/users.conf
		printf '\nreplica-announce-ip %s\nprimaryauth %s\n' "$me" "$(quoted "$password")"
		secret_lines 6379
	} >"$settings"

	if [ -f /data/adopted.rdb ] || has_foreign_set; then drop_history; fi
	introduce_password
	introduce_mode
	follow=$(upstream)
	[ "$(value_of replicate-acl "$settings")" != yes ] || declare_users
	logins=
	[ ! -f $conf ] || logins=$(added_users $conf && rotation_lines $conf)
	printf '%s\n' "include $settings" "${follow:+replicaof $follow}" "$logins" | replace $conf
	replace "$applied" <"$settings"
}

interruptible prepare
unset VALKEYCLI_AUTH
exec valkey-server $conf
