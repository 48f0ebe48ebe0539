# shellcheck shell=bash
# How .ci/run runs and reports its tiers. $LOGS has each tier's output in NAME.log and its result in NAME.result.

tiers=()   # the plan, without the prerequisites
started=() # the tiers and prerequisites that this run has reached
declare -A manners needs commands

# Each of these takes NAME NEEDS COMMAND..., where NEEDS lists prerequisites.
tier() { define tier "$@"; }
background() { define background "$@"; }     # uses the CPU that later tiers leave idle, so it must ignore the clock
alone() { define alone "$@"; }               # waits for those, because it judges by the clock
prerequisite() { define prerequisite "$@"; } # runs once, before the first tier that needs it

define() {
	manners[$2]=$1
	needs[$2]=$3
	printf -v "commands[$2]" '%q ' "${@:4}"
	[ "$1" = prerequisite ] || tiers+=("$2")
}

among() { [[ " ${*:2} " = *" $1 "* ]]; }                             # among WORD WORDS...
record() { printf '%-22s %-22s %6d s\n' "$@" >"$LOGS/$1.result"; }   # record NAME RESULT SECONDS
succeeded() { grep -qE '^\S+ +(passed|SKIPPED)' "$LOGS/$1.result"; } # succeeded NAME

start() { # start NAME
	local name=$1 need missing=
	! among "$name" "${started[@]}" || return 0
	for need in ${needs[$name]}; do
		start "$need"
		succeeded "$need" || missing=${missing:-$need}
	done
	started+=("$name")
	[ ! -e "$LOGS/$name.log" ] || mv --backup=numbered "$LOGS/$name.log" "$LOGS/$name.log.earlier"
	if [ -n "$missing" ]; then
		record "$name" "BLOCKED by $missing" 0
		return
	fi
	record "$name" INTERRUPTED 0
	[ "${manners[$name]}" != alone ] || wait
	if [ "${manners[$name]}" = background ]; then
		set -m # a process group, so that an interrupted run can end all of it
		(printf '%s\n' "$(execute "$name" chrt --idle 0)") & # The output comes in one piece.
		set +m
	else
		execute "$name"
	fi
}

execute() { # execute NAME [WRAPPER...]
	local name=$1 from=$SECONDS log=$LOGS/$1.log result=passed
	echo "=== $name: ${commands[$name]}"
	if ! eval "${*:2} ${commands[$name]}" 2>&1 </dev/null | tee "$log"; then
		result=FAILED
	elif grep -q '^!!! SKIPPED .*, so nothing was checked' "$log"; then
		result=SKIPPED
	elif grep -q '^!!! FLAKY' "$log"; then
		result="passed, flaky"
	elif grep -q '^!!! SKIPPED' "$log"; then
		result="passed, with skips"
	fi
	record "$name" "$result" $((SECONDS - from))
	echo "--- $name $result after $((SECONDS - from)) s"
}

notices() { # notices PATTERN: prints this run's lines that begin with "!!! PATTERN"
	(cd "$LOGS" && grep -ahsE "^!!! ($1)" /dev/null "${started[@]/%/.log}" | sort -u) || true
}

# Adds this run's flakes to the file $FLAKES, and counts the most frequent ones in it.
record_flakes() {
	mkdir -p "$(dirname "$FLAKES")"
	notices FLAKY | sed "s/: .*//; s/^!!! FLAKY/$(date -u +%F) $(dist/version commit)/" >>"$FLAKES"
	[ -s "$FLAKES" ] || return 0
	echo "=== flakes of all runs, from $FLAKES"
	cut -d ' ' -f 3- "$FLAKES" | sort | uniq -c | sort -rn | sed -n 1,10p
}
