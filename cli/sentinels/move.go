package sentinels

import (
	"fmt"
	"io"
	"strings"
)

// FollowsOld reports whether a primary's record is that of the old server of a move.
func FollowsOld(primary Row) bool { return primary["move-state"] == "following" }

// HasMoved reports whether a primary has taken over from an old server, to which the fleet may still go back.
func HasMoved(primary Row) bool { return primary["move-state"] == "moved" }

// oldServerStates words the field move-old-server.
var oldServerStates = map[string]string{
	"linked":   "follows the fleet, so go-back can return to it",
	"unlinked": "takes no writes, and does not follow the fleet",
	"writable": "takes writes of its own",
	"unknown":  "does not answer, or refuses the sentinels' password",
}

// move is the state of a move in `status --json`.
type move struct {
	From      string `json:"from"`
	State     string `json:"state"`
	OldServer string `json:"old-server"`
	// OtherPrimary is a primary of the old side that the fleet does not follow, or "".
	OtherPrimary string `json:"other-primary"`
	// Frozen are the old servers that answer reads with data that no longer changes. It is empty under --check.
	Frozen []string `json:"frozen"`
	// replicas are the old server's replicas that answer the sentinel.
	replicas []string
	// isStranded is set if the fleet follows an old server that does not answer.
	isStranded bool
}

// moveOf returns nil for a fleet without an old server.
func moveOf(primary Row) *move {
	if primary["move-from"] == "" {
		return nil
	}
	return &move{
		From: primary["move-from"], State: primary["move-state"], OldServer: primary["move-old-server"],
		OtherPrimary: primary["move-other-primary"], Frozen: []string{},
		replicas:   strings.FieldsFunc(primary["move-old-replicas"], func(c rune) bool { return c == ',' }),
		isStranded: FollowsOld(primary) && Unreachable(primary),
	}
}

// String is the line of `status`.
func (m *move) String() string {
	switch subject := "the old server " + m.From; {
	case m.isStranded && m.OtherPrimary != "":
		return subject + " does not answer, and " + m.OtherPrimary + " is a primary whose data may be older than the " +
			"fleet's: bring the old server back, or have the fleet follow that only if the applications have gone on there"
	case m.isStranded && len(m.replicas) > 0:
		return subject + " does not answer: bring it back, or promote " + strings.Join(m.replicas, " or ") +
			", which the fleet then follows if it lacks nothing; or stop the whole old side, and run cut-over --dead"
	case m.isStranded:
		return subject + " does not answer: bring it back, or if no other old server has taken over, run cut-over --dead"
	case m.OldServer == "":
		return subject + " is the primary until cut-over"
	default:
		return subject + " " + oldServerStates[m.OldServer]
	}
}

// sayMove writes the lines of `status` about a fleet's move, if it has one.
func (k *knowledge) sayMove(w io.Writer, fleet survey) {
	name, m := fleet.primary["name"], moveOf(fleet.primary)
	if m == nil {
		k.group.warnOfRetired(w, fleet.primary)
		return
	}
	fmt.Fprintf(w, "%s: %s\n", name, m)
	if frozen := k.group.frozenServers(fleet.primary); len(frozen) > 0 {
		fmt.Fprintf(w, "%s: warning: readers of the old side get frozen data from %s; move them to front ports, and then "+
			"stop those servers, or set replica-serve-stale-data no there\n", name, strings.Join(frozen, " and "))
	}
	switch info := fleet.servers[0].info; {
	case !HasMoved(fleet.primary):
	case fleet.primary.Int("min-sync-replicas") == 0:
		fmt.Fprintf(w, "%s: if cut-over or go-back was interrupted, run it again\n", name)
	case info != nil && len(info.Archives()) == 0:
		fmt.Fprintf(w, "%s: no archive is being written; if valkey_archive is set, run the playbook\n", name)
	}
}
