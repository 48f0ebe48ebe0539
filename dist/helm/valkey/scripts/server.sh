# shellcheck shell=sh disable=SC2154
# Starts a server. Its settings come from the chart at every start; its role and its users stay on the volume.
. /config/common.sh
conf=/data/valkey.conf

# others_have_data succeeds if another server is a primary, or has ever copied one.
others_have_data() {
	for server in $servers; do
		[ "$server" = "$me" ] || ask "$server" 6379 info replication keyspace
	done | grep -qE '^(role:master|db[0-9]+:|master_repl_offset:[1-9])'
}

# first_role prints the role of a server with a new volume. If it had been the primary, it waits for a successor.
first_role() {
	while :; do
		primary=$(named_primary)
		if [ -z "$primary" ]; then
			echo "waiting for a sentinel that answers and takes the password" >&2
		elif [ "$primary" != "$me" ] && [ "$(role_of "$primary")" = master ]; then
			echo "replicaof $primary 6379"
			return
		elif [ "$primary" = "$me" ] && ! others_have_data; then
			return
		else
			echo "waiting for a primary: the sentinels name $primary" >&2
		fi
		sleep 1
	done
}

if [ -f $conf ]; then
	state=$(grep -E '^(replicaof|user) ' $conf | grep -v '^user default ' || true)
else
	state=$(first_role)
fi
{
	cat /config/server.conf
	echo "replica-announce-ip $me"
	printf 'primaryauth %s\n' "$(secret password)"
	secret_lines
} >/run/valkey/settings.conf
printf 'include /run/valkey/settings.conf\n%s\n' "$state" | replace $conf
exec valkey-server $conf
