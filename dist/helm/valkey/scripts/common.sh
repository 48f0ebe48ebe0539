# shellcheck shell=sh disable=SC2034,SC2154
# What all scripts begin with. fleet.sh sets name, quorum, down_after_ms, recovery_ms, claim_bytes, servers and
# sentinels.
#
# A running pod sees new scripts at once. So during an upgrade the stop hook, and the start of a container that has its
# volume, also run on the former image and without the new mounts.
set -eu
umask 077
. /config/fleet.sh
me=${POD_NAME:-}.${POD_DOMAIN:-}
password=$(cat /secret/password)
[ -n "$password" ] || { echo "the secret's password is empty" >&2; exit 1; }
export VALKEYCLI_AUTH="$password"
tls=
[ ! -f /tls/tls.crt ] || tls='--tls --cacert /tls/ca.crt --cert /tls/tls.crt --key /tls/tls.key'

# These are the settings with which the pod has started. The copy on its volume tells the next pod what has changed.
settings=/run/valkey/settings.conf
applied=/data/applied-settings

is_after_0_4() { valkey-sentinel --help 2>&1 | grep -q -e --keep-sessions; }

# interruptible COMMAND... ends the container at once if SIGTERM comes meanwhile. Process 1 gets only the signals that it
# traps, and a shell runs a trap only between commands or during wait.
interruptible() {
	trap 'exit 0' TERM
	"$@" &
	wait $!
}

# addresses PORT HOSTS prints a list for valkey-cli.
addresses() { echo "$2:$1" | sed "s/ /:$1,/g"; }

# fleet is valkey-cli for the tasks, which make all decisions on health.
fleet="valkey-cli $tls --sentinel $(addresses 26379 "$sentinels") --primary-name $name"

# send HOST PORT [COMMAND...] prints the replies and errors. Commands with secrets come on standard input.
send() (
	host=$1 port=$2
	shift 2
	# shellcheck disable=SC2086
	timeout 15 valkey-cli $tls -t 2 -h "$host" -p "$port" "$@" 2>&1 | tr -d '\r'
)

# named_primary prints the host that the sentinel with the highest epoch names, if any answers.
named_primary() {
	for sentinel in $sentinels; do
		send "$sentinel" 26379 sentinel master "$name" |
			awk 'NR % 2 { key = $0; next } { value[key] = $0 } END { if (value["ip"]) print value["config-epoch"], value["ip"] }'
	done | sort -n | tail -n 1 | cut -d ' ' -f 2
}

# in_this_release HOST prints the name that a server of any release or namespace has in this one.
in_this_release() {
	first=${servers%% *}
	echo "$1" | sed -E "s/^[^.]*-server-([0-9]+)\.[^.]*-server\.[^.]*\.svc\..*/${first%%-0.*}-\1.${first#*.}/"
}

# quoted TEXT prints it as one word of a configuration file or a command, whatever characters it has.
quoted() { printf '"%s"' "$(printf %s "$1" | od -An -v -tx1 | tr -d '\n' | sed 's/ /\\x/g')"; }

# value_of DIRECTIVE FILE prints the directive's last value, if the file exists and has one.
value_of() { [ ! -f "$2" ] || sed -n "s/^$1 //p" "$2" | tail -n 1; }

# sync_minimum FILE prints the min-sync-replicas that holds in it.
sync_minimum() { tr -d "\"'" <"$1" | awk 'tolower($1) == "min-sync-replicas" { last = $2 } END { print last + 0 }'; }

# password_in FILE prints the requirepass of a file that quoted has written.
password_in() { printf %b "$(value_of requirepass "$1" | tr -d '"')"; }

# log_in PORT falls back on the password with which this pod has started, while the fleet lacks the secret's new one.
log_in() {
	started=$(password_in $settings)
	[ -n "$started" ] && [ "$started" != "$password" ] || return 0
	# Probes avoid send, because BusyBox's timeout leaves an orphan that the server, as process 1, does not reap.
	# shellcheck disable=SC2086
	if valkey-cli $tls -t 2 -p "$1" ping 2>&1 | grep -q WRONGPASS; then VALKEYCLI_AUTH=$started; fi
}

# linger SECONDS keeps a deleted pod running until the fleet could lose it, for that long at most. An update deletes
# pods without regard to those that are down, and no hook can refuse that.
linger() {
	[ "$1" -le 0 ] || $fleet wait-healthy --timeout "$1" || echo "stopping, although the fleet is not healthy" >&2
}

# secret_lines PORT prints the directives that servers and sentinels both take from secrets.
secret_lines() {
	printf 'requirepass %s\n' "$(quoted "$password")"
	[ ! -s /secret/http-token ] || printf 'http-token %s\n' "$(quoted "$(cat /secret/http-token)")"
	[ -z "$tls" ] || printf '%s\n' 'port 0' "tls-port $1" 'tls-replication yes' 'tls-auto-reload-interval 5' \
		'tls-ca-cert-file /tls/ca.crt' 'tls-cert-file /tls/tls.crt' 'tls-key-file /tls/tls.key'
}

# replace FILE writes standard input to it, whole or not at all.
replace() {
	cat >"$1.new"
	sync "$1.new"
	mv "$1.new" "$1"
}
