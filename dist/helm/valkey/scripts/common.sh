# shellcheck shell=sh disable=SC2034,SC2154
# What all scripts begin with. fleet.sh sets name, quorum, servers and sentinels.
set -eu
umask 077
. /config/fleet.sh
me=${POD_NAME:-}.${POD_DOMAIN:-}
password=$(cat /secret/password)
[ -n "$password" ] || { echo "the secret's password is empty" >&2; exit 1; }

ask() { # ask HOST PORT COMMAND...: prints nothing unless the command succeeds
	host=$1 port=$2
	shift 2
	reply=$(VALKEYCLI_AUTH=$password timeout 5 valkey-cli -e -h "$host" -p "$port" "$@" 2>/dev/null) || return 0
	printf '%s\n' "$reply" | tr -d '\r'
}

role_of() { ask "$1" 6379 role | head -n 1; }

# named_primary prints the host that the sentinel with the highest epoch names, if any answers.
named_primary() {
	for sentinel in $sentinels; do
		ask "$sentinel" 26379 sentinel master "$name" |
			awk 'NR % 2 { key = $0; next } { value[key] = $0 } END { if (value["ip"]) print value["config-epoch"], value["ip"] }'
	done | sort -n | tail -n 1 | cut -d ' ' -f 2
}

# secret KEY prints a value of the secret as one word of a configuration file, whatever characters it has.
secret() {
	printf '"%s"' "$(printf %s "$(cat "/secret/$1")" | od -An -v -tx1 | tr -d '\n' | sed 's/ /\\x/g')"
}

# secret_lines prints the directives that servers and sentinels both take from the secret.
secret_lines() {
	printf 'requirepass %s\n' "$(secret password)"
	[ ! -s /secret/http-token ] || printf 'http-token %s\n' "$(secret http-token)"
}

# replace FILE writes standard input to it, whole or not at all.
replace() {
	cat >"$1.new"
	sync "$1.new"
	mv "$1.new" "$1"
}
