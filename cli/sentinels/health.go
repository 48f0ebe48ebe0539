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

// silentMax is how long a member may go unheard before it is shown as dead. Members speak at least once a second.
const silentMax = 3 * time.Second

// obstacle is why a primary could not be failed over now, "" if it could.
func (k *knowledge) obstacle(primary string) (string, error) {
	v, err := k.conn.Do("SENTINEL", "CKQUORUM", primary)
	if err != nil || v.IsError() {
		return word(v), err
	}
	replicas, err := ownView(k.conn, "REPLICAS", primary)
	switch {
	case err != nil:
		return "", err
	case len(replicas) == 0:
		return "no replica is known", nil
	case !slices.ContainsFunc(replicas, promotable):
		return "every replica is down or has replica-priority 0", nil
	}
	return "", nil
}

func promotable(replica row) bool { return !unreachable(replica) && replica["slave-priority"] != "0" }

// unreachable reports whether the sentinel that was asked has no working connection to an instance.
func unreachable(r row) bool {
	return strings.Contains(r["flags"], "s_down") || strings.Contains(r["flags"], "disconnected")
}

// warn writes a line if a primary could not be failed over now, and notes that.
func (k *knowledge) warn(w io.Writer, primary string) error {
	why, err := k.obstacle(primary)
	if err == nil && why != "" {
		k.stuck = append(k.stuck, primary)
		fmt.Fprintf(w, "%s: %v: %s\n", primary, ErrNoFailover, why)
	}
	return err
}

// health says in a word or two what flags say.
func health(r row) string {
	switch {
	case strings.Contains(r["flags"], "o_down"):
		return "down"
	case unreachable(r):
		return "not answering"
	case r["master-link-status"] == "err":
		return "not following"
	}
	return "up"
}

// memberHealth is the same for a member of the group, given the records of the other sentinels.
func memberHealth(m row, records []row) string {
	ms, _ := strconv.ParseInt(m["silent-ms"], 10, 64) // a field that is missing shows no silence
	lost := slices.ContainsFunc(records, func(r row) bool { return r["runid"] == m["id"] && unreachable(r) })
	if lost || ms > silentMax.Milliseconds() {
		return "not answering"
	}
	return "up"
}
