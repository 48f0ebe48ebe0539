# shellcheck shell=sh disable=SC2154
# Starts a sentinel. Its settings come from the chart at every start; what it has learned stays on the volume, in its
# file and in the .quorum folder beside it.
. /config/common.sh
. /config/logins.sh
conf=/data/sentinel.conf

# candidates prints who may be the primary, the best evidence first. The first server is that only in a new fleet.
candidates() {
	named_primary
	for server in $servers; do
		send "$server" 6379 info replication | sed -n "s/^role:master/1 $server/p; s/^master_host:/2 /p"
	done | sort | cut -d ' ' -f 2
	[ -z "$saved" ] || in_this_release "$saved"
	echo "${servers%% *}"
}

# declared_lines prints the chart's settings. Releases up to 0.6.0 do not start with a recovery time, so a container
# that restarts within its upgrade goes without.
declared_lines() {
	if [ -z "$recovery_ms" ] || grep -qa recover-within-milliseconds "$(command -v valkey-sentinel)"; then
		cat /config/sentinel.conf
	elif [ -z "${NEEDS_RECOVERY_TIME:-}" ]; then
		grep -v '^sentinel recover-within-milliseconds ' /config/sentinel.conf
	else
		echo "exactlyOnce and a recovery time need an image newer than release 0.6.0" >&2
		exit 1
	fi
}

# prepare writes the file with which the sentinel starts. It may wait long for the other pods.
prepare() {
	introduce_password
	saved=$(value_of 'sentinel monitor' $conf | cut -d ' ' -f 2 | tr -d '"')
	if [ "$(value_of 'sentinel announce-ip' $conf | tr -d '"')" = "$me" ]; then
		primary=$saved
		state=$(
			grep -E '^sentinel (myid|(current|config|leader)-epoch|known-[a-z]+) ' $conf || true
			rotation_lines $conf
		)
	else
		# The volume is new, or a copy from another release or namespace. Its state would lead to the original.
		rm -rf $conf.quorum
		primary=$(candidates | sed -n 1p) state=
	fi
	{
		if is_after_0_4; then echo "sentinel close-when-isolated yes"; fi
		declared_lines
		printf '\nsentinel announce-ip %s\nsentinel auth-pass %s %s\n' "$me" "$name" "$(quoted "$password")"
		secret_lines 26379
	} >"$settings"
	printf '%s\n' "sentinel monitor $name $primary 6379 $quorum" "$(cat "$settings")" "$state" | replace $conf
	replace "$applied" <"$settings"
}

interruptible prepare
unset VALKEYCLI_AUTH

# A smaller number of servers restarts no pod, so the first sentinel keeps looking for those that have left.
if [ "$me" = "${sentinels%% *}" ] && is_after_0_4; then
	while sleep 5; do sh /config/forget.sh || true; done &
fi
exec valkey-sentinel $conf
