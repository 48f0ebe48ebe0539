# shellcheck shell=sh disable=SC2154
# Starts a sentinel. Its settings come from the chart at every start; what it has learned stays on the volume, in its
# file and in the .quorum folder beside it.
. /config/common.sh
conf=/data/sentinel.conf

# candidates prints who may be the primary, the best evidence first. The first server is that only in a new fleet.
candidates() {
	named_primary
	for server in $servers; do
		[ "$(role_of "$server")" != master ] || echo "$server"
	done
	for server in $servers; do
		ask "$server" 6379 info replication | sed -n 's/^master_host://p'
	done
	echo "${servers%% *}"
}

if [ -f $conf ]; then
	primary=$(awk '$1 == "sentinel" && $2 == "monitor" { print $4 }' $conf)
	state=$(grep -E '^sentinel (myid|(current|config|leader)-epoch|known-[a-z]+) ' $conf || true)
else
	primary=$(candidates | sed -n 1p) state=
fi
{
	echo "sentinel monitor $name $primary 6379 $quorum"
	cat /config/sentinel.conf
	echo "sentinel announce-ip $me"
	printf 'sentinel auth-pass %s %s\n' "$name" "$(secret password)"
	secret_lines
	printf '%s\n' "$state"
} | replace $conf
exec valkey-sentinel $conf
