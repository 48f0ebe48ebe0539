package sentinels

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"
)

// ErrNoFailover is the error of `status --check` when a primary could not be failed over.
var ErrNoFailover = errors.New("no failover is possible")

// silentMax is how long a group member may be silent before it is shown as not answering. Members send a message at
// least once a second.
const silentMax = 3 * time.Second

// AmongStock is the obstacle code with which one of our sentinels says that it leaves failovers to Valkey's sentinels,
// as during a migration from those to ours.
const AmongStock = "[among-stock]"

// OtherUsers is the code of the warning that a failover would change the users or their passwords.
const OtherUsers = "[other-users]"

// Obstacle returns the failover obstacle in a primary's record, or "". It ignores AmongStock, since Valkey's sentinels
// would then fail over, and CKQUORUM tells whether they can.
func Obstacle(primary Row) string {
	if why := primary["failover-obstacle"]; !strings.Contains(why, AmongStock) {
		return why
	}
	return ""
}

// obstacle returns why a primary could not be failed over now, or "" if it could.
func (k *knowledge) obstacle(primary Row) (string, error) {
	v, err := k.conn.Do("SENTINEL", "CKQUORUM", primary["name"])
	if err != nil || v.IsError() {
		return Word(v), err
	}
	if IsAlone(primary) {
		return primary["sync-members"] + " serves alone, and no other server has its last writes", nil
	}
	replicas, err := ownView(k.conn, "REPLICAS", primary["name"])
	switch {
	case err != nil:
		return "", err
	case len(k.members) > 0 && len(replicas) < int(primary.Int("num-slaves")):
		// SENTINEL REPLICAS omits replicas with replica-announced no. So rely on the obstacle that the sentinel reports for
		// the primary, which takes them into account.
	case FollowsOld(primary):
	case len(replicas) == 0:
		return "no replica is known", nil
	case !slices.ContainsFunc(replicas, Promotable):
		return "every replica is down or has replica-priority 0", nil
	}
	return Obstacle(primary), nil
}

// Promotable reports whether a replica is reachable and has a non-zero priority.
func Promotable(replica Row) bool { return !Unreachable(replica) && replica["slave-priority"] != "0" }

// Unreachable reports whether the sentinel that was asked has no working connection to an instance.
func Unreachable(r Row) bool {
	return strings.Contains(r["flags"], "s_down") || strings.Contains(r["flags"], "disconnected")
}

// warn writes the sentinel's warnings about a primary. If the primary could not be failed over now, it also writes why,
// and adds the name to k.stuck.
func (k *knowledge) warn(w io.Writer, primary Row) error {
	name := primary["name"]
	for _, field := range []string{"warnings", "front-warnings"} {
		if warnings := primary[field]; warnings != "" {
			fmt.Fprintf(w, "%s: warning: %s\n", name, warnings)
		}
	}
	if undone := primary["undone"]; undone != "" {
		fmt.Fprintf(w, "%s: warning: %s\n", name, undone)
	}
	why, err := k.obstacle(primary)
	if remark := primary["failover-obstacle"]; why == "" && remark != "" {
		fmt.Fprintf(w, "%s: warning: %s\n", name, remark)
	}
	if err == nil && why != "" {
		k.stuck = append(k.stuck, name)
		fmt.Fprintf(w, "%s: %v: %s\n", name, ErrNoFailover, why)
	}
	return err
}

func (k *knowledge) warnOfAll(w io.Writer, primaries []Row) error {
	for _, p := range primaries {
		if err := k.warn(w, p); err != nil {
			return err
		}
	}
	warnOfClusters(w, primaries)
	return nil
}

// health sums up an instance's flags and link status in a word or two.
func health(r Row) string {
	switch {
	case strings.Contains(r["flags"], "o_down"):
		return "down"
	case Unreachable(r):
		return "not answering"
	case r["master-link-status"] == "err":
		return "not following"
	}
	return "up"
}

// memberHealth returns "up" or "not answering" for the group member m. records is the reply to SENTINEL SENTINELS.
func memberHealth(m Row, records []Row) string {
	ms, _ := strconv.ParseInt(m["silent-ms"], 10, 64) // A missing field counts as no silence.
	lost := slices.ContainsFunc(records, func(r Row) bool { return r["runid"] == m["id"] && Unreachable(r) })
	if lost || ms > silentMax.Milliseconds() {
		return "not answering"
	}
	return "up"
}
