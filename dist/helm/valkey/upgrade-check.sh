# shellcheck shell=sh disable=SC2086
# upgrade-check.sh SENTINELS NAME fails unless the running fleet could lose a pod. It runs before anything is upgraded,
# so it cannot use the scripts of the ConfigMap.
set -eu
trap 'exit 1' TERM
if [ -n "${NEEDS_RECOVERY_TIME:-}" ] && ! grep -qa recover-within-milliseconds "$(command -v valkey-sentinel)"; then
	echo "exactlyOnce and a recovery time need an image newer than release 0.6.0" >&2
	exit 1
fi
VALKEYCLI_AUTH=$(cat /secret/password 2>/dev/null) || { echo "Not checked: the secret has no password yet."; exit 0; }
export VALKEYCLI_AUTH
tls=
[ ! -f /tls/tls.crt ] || tls='--tls --cacert /tls/ca.crt --cert /tls/tls.crt --key /tls/tls.key'

# admitted succeeds if one of the sentinels in $1 takes this pod's login.
admitted() {
	for address in $(echo "$1" | tr , ' '); do
		answer=$(timeout 5 valkey-cli $tls -t 2 -h "${address%:*}" -p "${address##*:}" ping 2>&1) || true
		[ "$answer" != PONG ] || return 0
	done
	return 1
}

# A network policy may admit a new pod late. After that, either no fleet runs, or this upgrade changes the way in.
deadline=$(($(date +%s) + 20))
until admitted "$1"; do
	[ "$(date +%s)" -lt $deadline ] || { echo "Not checked: no sentinel admits this pod. The last said: $answer"; exit 0; }
	sleep 1
done

valkey-cli $tls --sentinel "$1" --primary-name "$2" wait-healthy --timeout 60 && exit
echo "The upgrade would stop pods that the fleet cannot spare now. Repair it, or upgrade with upgradeCheck=false." >&2
exit 1
