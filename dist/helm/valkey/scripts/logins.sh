# shellcheck shell=sh disable=SC2034,SC2154
# How a starting pod brings the declared password and users to a running fleet. Every step may be repeated, and a pod
# that misses one gets the same from the values at its own start.

password_hash=$(printf %s "$password" | sha256sum | cut -d ' ' -f 1)

# spread_password FORMER has the other pods accept the secret's password, and then use it. It succeeds if a server and
# most sentinels have done so, and no pod refuses it.
spread_password() (
	add="ACL SETUSER default #$password_hash" word=$(quoted "$password")
	VALKEYCLI_AUTH=$1
	for host in $servers; do echo "$add" | send "$host" 6379; done >/dev/null
	for host in $sentinels; do echo "$add" | send "$host" 26379; done >/dev/null
	VALKEYCLI_AUTH=$password
	of_servers=$(for host in $servers; do printf 'CONFIG SET primaryauth %s\n' "$word" | send "$host" 6379; done)
	of_sentinels=$(for host in $sentinels; do
		printf 'SENTINEL SET %s auth-pass %s\nSENTINEL CONFIG SET sentinel-pass %s\n' "$name" "$word" "$word" |
			send "$host" 26379
	done)
	echo "$of_servers" | grep -qx OK && [ "$(echo "$of_sentinels" | grep -cx OK)" -ge $((2 * quorum)) ] &&
		! echo "$of_servers$of_sentinels" | grep -q WRONGPASS
)

# introduce_password spreads a password that has changed, as the other pods would lock this one out. They accept the
# former one too, until they are replaced. The tries are limited, because all pods may be starting at once.
introduce_password() {
	former=$(password_in "$applied")
	[ -n "$former" ] && [ "$former" != "$password" ] || return 0
	deadline=$(($(date +%s) + 40))
	echo "the secret has a new password: adding it to the other pods"
	until spread_password "$former"; do
		[ "$(date +%s)" -lt $deadline ] || { echo "too few pods have taken it; delete those that refuse it"; return; }
		sleep 2
	done
}

# rotation_lines FILE prints what rotate-password has saved there, for as long as the secret has the former password.
rotation_lines() {
	[ "$(password_in "$applied")" = "$password" ] || return 0
	grep -qE '^(primaryauth|sentinel sentinel-pass) ' "$1" || return 0
	grep '^user default .* #.* #' "$1" | grep "#$password_hash" || return 0
	grep -E '^(primaryauth|sentinel (auth|sentinel)-pass) ' "$1"
}

# definitions is the beginning of an awk program that sees only users and roles, each with a key such as "user app".
# shellcheck disable=SC2016
definitions='
	{ kind = tolower($1); who = $2; gsub(/^["\047]|["\047]$/, "", who); key = kind " " who }
	kind != "user" && kind != "role" { next }'

# added_users FILE prints the users and roles of a file that the values neither declare nor declared at the last start.
# A role that has left the values stays while such a user has it, because the server would not start without it.
added_users() {
	awk "$definitions"'
		FILENAME == ARGV[1] { declared[key] = 1; next }
		FILENAME == ARGV[2] { former[key] = 1; next }
		key in declared || key == "user default" { next }
		key in former { removed[key] = $0; next }
		{ print }
		match($0, / role=[^ ]+/) {
			for (n = split(substr($0, RSTART + 6, RLENGTH - 6), roles, ","); n > 0; n--) held["role " roles[n]] = 1
		}
		END { for (key in removed) if (key in held) print removed[key] }' "$settings" "$applied" "$1"
}

# user_commands prints the commands that give a running server the declared users, and remove those no longer declared.
user_commands() {
	awk "$definitions"'
		FILENAME == ARGV[2] { if (!(key in declared) && key != "user default") drop[kind] = drop[kind] "ACL DEL" kind " " $2 "\n"; next }
		{ declared[key] = 1; rules = $0; sub(/^[ \t]*[^ \t]+[ \t]+[^ \t]+/, "", rules) }
		{ set[kind] = set[kind] "ACL SET" kind " " $2 " " reset[kind] rules "\n" }
		BEGIN { reset["user"] = "reset"; reset["role"] = "resetkeys resetchannels alldbs clearselectors -@all" }
		END { printf "%s%s%s%s", set["role"], set["user"], drop["user"], drop["role"] }' "$settings" "$applied"
}

# declare_users changes the primary's users. With replicate-acl, this server would get the former ones back from it.
declare_users() {
	primary=$(named_primary)
	[ -n "$primary" ] && [ "$primary" != "$me" ] || return 0
	{
		# While rotate-password is ahead of the secret, the fleet's links need the other password.
		if [ "$(send "$primary" 6379 config get primaryauth | tail -n 1)" = "$password" ]; then
			echo "ACL SETUSER default resetpass #$password_hash"
		fi
		user_commands
	} | send "$primary" 6379 | grep -vxE 'OK|[0-9]*' |
		sed "s/'.*'/.../; s/^/declaring the users on the primary: /" # A quoted rule may be a password.
}
