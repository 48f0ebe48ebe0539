package tasks

import (
	"cmp"
	"fmt"
	"net"
	"slices"
	"strings"
	"time"

	"valkey/cli/sentinels"
)

// witnessMax is the total time that probes and hooks wait for the sentinels, however many of them hang.
const witnessMax = 2 * time.Second

// witnesses holds the views of the sentinels that could drive a failover, the highest config epoch first.
type witnesses []view

// askWitnesses asks all sentinels concurrently for their view of the primary name, and returns at least one view or an
// error. It drops the views of sentinels without a majority, unless none has one.
func askWitnesses(d *directory, name string) (all witnesses, first error) {
	type answer struct {
		view view
		err  error
	}
	answers := make(chan answer, len(d.sentinels))
	for _, s := range d.sentinels {
		own := s.Another()
		go func() { // The goroutine owns its connection, whose timeouts end it.
			defer own.Close()
			v, err := viewOf(own, name)
			if err == nil {
				v.confirmed = hasMajority(own, name)
				v.asked = s
			}
			answers <- answer{v, err}
		}()
	}
	limit := time.After(witnessMax)
	for left := len(d.sentinels); left > 0; left-- {
		select {
		case a := <-answers:
			first = cmp.Or(first, a.err)
			if a.err == nil {
				all = append(all, a.view)
			}
		case <-limit:
			left = 0
		}
	}
	if len(all) == 0 {
		return nil, cmp.Or(first, fmt.Errorf("no sentinel answers within %s", witnessMax))
	}
	if slices.ContainsFunc(all, func(v view) bool { return v.confirmed }) {
		all = slices.DeleteFunc(all, func(v view) bool { return !v.confirmed })
	}
	slices.SortFunc(all, func(a, b view) int {
		return cmp.Compare(b.record.Int("config-epoch"), a.record.Int("config-epoch"))
	})
	return all, nil
}

// checkCandidate fails unless every sentinel in all sees the server with runID as a replica that is fit for promotion,
// regardless of its priority. The run id distinguishes a restarted server from its predecessor, whose address DNS may
// still have cached.
func (all witnesses) checkCandidate(runID string) error {
	for _, v := range all {
		i := slices.IndexFunc(v.replicaRows, func(row sentinels.Row) bool { return reaches(row, runID) })
		if i < 0 {
			return fmt.Errorf("%s does not reach it as a replica", v.asked)
		}
		row := v.replicaRows[i]
		needsSet := v.record.Int("min-sync-replicas") > 0 && sentinels.Promotable(row)
		switch {
		case row["master-link-status"] != "ok":
			return fmt.Errorf("%s has not seen it follow the primary", v.asked)
		case needsSet && !v.hasInSet(row):
			return fmt.Errorf("%s does not have it in strict mode's set", v.asked)
		}
	}
	return nil
}

// reaches reports whether row shows that the sentinel has a working connection to the process with runID.
func reaches(row sentinels.Row, runID string) bool {
	return row["runid"] == runID && !sentinels.Unreachable(row)
}

// hasInSet reports whether replica is in strict mode's in-sync set. The set may spell hosts differently from the
// sentinel's list of replicas, so a set that is large enough for the primary and all known replicas counts as
// containing them all.
func (v view) hasInSet(replica sentinels.Row) bool {
	members := strings.Split(v.record["sync-members"], ",")
	return len(members) > len(v.replicaRows) || slices.Contains(members, net.JoinHostPort(replica["ip"], replica["port"]))
}
