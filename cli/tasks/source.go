package tasks

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"valkey/cli/client"
	"valkey/cli/dumps"
	"valkey/cli/remote"
	"valkey/cli/retry"
	"valkey/cli/sentinels"
)

// source is the server that a backup is taken from.
type source struct {
	*remote.Node
	// since is the primary's replication position when this source server was chosen. The dump must reach that position.
	// It is zero if the primary was unavailable.
	since dumps.Position
	// caveat says why the dump may lack acknowledged writes.
	caveat string
	// mayBeStale is set if a running primary may have writes that this server lacks, so that a better dump may be
	// possible.
	mayBeStale bool
}

// pick holds a backup's choice of source server for one primary.
type pick struct {
	*backup
	name   string
	source source
}

// chooseSource sets p.source. It prefers an up-to-date replica, then the primary, then any replica with data. It waits
// for the first choice until the duration briefTrouble has passed.
func (p *pick) chooseSource() error {
	f, err := p.dir.locate(p.name)
	if err != nil {
		return err
	}
	patient := time.Since(p.began) < briefTrouble
	next, err := f.currentSource(p.source.Node, patient)
	if err != nil && !retry.IsFinal(err) && !patient {
		next, err = f.survivor(err)
	}
	if err != nil {
		return err
	}
	// Without a majority, the primary is certain only if every replica follows it, so that none can have been promoted.
	if !f.confirmed && (next.caveat != "" || remote.Each(f.replicas, f.checkReplica) != nil) {
		next.caveat = noMajority + ", so the dump may lack the writes of a newer one"
		next.mayBeStale = true
	}
	planned := p.source.Node != nil
	if next.mayBeStale && (patient || planned && !p.source.mayBeStale && !p.ui.Yes) {
		return errors.New(next.caveat)
	}
	p.source = next
	return nil
}

// currentSource returns a server with all of the primary's data: preferred if it is an up-to-date replica, else another
// such replica, else the primary. While patient is set, it fails rather than pass over lagging replicas for the
// primary.
func (f *fleet) currentSource(preferred *remote.Node, patient bool) (source, error) {
	if err := f.checkPrimary(); err != nil {
		return source{}, err
	}
	since := dumps.PositionOf(f.primary)
	if client.SyncLoneLost.In(sentinels.Obstacle(f.record)) {
		caveat := fmt.Sprintf("the fleet waits with [%s], so %s may have lost writes", client.SyncLoneLost, f.primary)
		if keysOf(f.primary) == 0 {
			return source{}, errors.New(caveat)
		}
		return source{Node: f.primary, since: since, caveat: caveat, mayBeStale: true}, nil
	}
	if slices.Contains(f.replicas, preferred) && f.checkReplica(preferred) == nil {
		return source{Node: preferred, since: since}, nil
	}
	var first error
	for _, n := range f.replicas {
		err := f.checkReplica(n)
		if err == nil {
			return source{Node: n, since: since}, nil
		}
		first = cmp.Or(first, err)
	}
	if first != nil && patient {
		return source{}, fmt.Errorf("no replica is up to date: %w", first)
	}
	// The primary may have restarted with less data than a replica. Or only the sentinel is cut off from it.
	if strings.Contains(f.record["flags"], "down") && !f.primaryHasMost() {
		return source{}, fmt.Errorf("no replica is up to date, and %s sees the primary as %s", f.asked, f.record["flags"])
	}
	return source{Node: f.primary, since: since}, nil
}

// primaryHasMost reports whether there are replicas, and each shows that its data is a part of the primary's history.
func (f *fleet) primaryHasMost() bool {
	p := f.primary.Info
	mayHaveMore := func(n *remote.Node) bool {
		if n.Refresh() != nil {
			return true
		}
		switch at := dumps.PositionOf(n); at.ID {
		case p["master_replid"]:
			return at.Offset > p.Int("master_repl_offset")
		case p["master_replid2"]:
			return at.Offset >= p.Int("second_repl_offset")
		}
		return true
	}
	return len(f.replicas) > 0 && !slices.ContainsFunc(f.replicas, mayHaveMore)
}

// survivor returns the replica with the highest offset, for use when the primary has failed with trouble. It returns
// trouble if no replica has data, or if a failover is in progress, so that the caller waits.
func (f *fleet) survivor(trouble error) (source, error) {
	var best *remote.Node
	for _, n := range f.replicas {
		hasData := n.Refresh() == nil && n.Info["role"] != "master" && n.Info["loading"] != "1" && keysOf(n) > 0
		if hasData && (best == nil || n.Info.Int("slave_repl_offset") > best.Info.Int("slave_repl_offset")) {
			best = n
		}
	}
	if best == nil || strings.Contains(f.record["flags"], "failover_in_progress") {
		return source{}, trouble
	}
	return source{
		Node:       best,
		caveat:     fmt.Sprintf("the dump may lack the primary's latest writes (%v)", trouble),
		mayBeStale: !sentinels.Unreachable(f.record) && best.Info["master_link_status"] != "up",
	}, nil
}

func (s source) String() string {
	if s.Info["role"] == "master" {
		return "the primary " + s.Target.Address() + ", as no replica is up to date"
	}
	return "the replica " + s.Target.Address()
}

// vouchesFor fails if the dump d lacks data that the server had when it was chosen.
func (s source) vouchesFor(d *dumps.Dump) error {
	switch {
	case s.since == dumps.Position{} && d.Keys() == 0:
		return fmt.Errorf("%s has lost its data meanwhile", s.Node)
	case s.since == dumps.Position{}:
		return nil
	case s.Info["role"] == "master" && s.Info["repl_backlog_active"] == "0":
		// The primary had no backlog, so the SYNC itself began a new replication history. Positions cannot be compared.
		return nil
	}
	return d.Reaches(s.since)
}

// fetchFromAny fetches a dump from the chosen source. If that is a replica and sends no bytes at all, as when its disk
// is full, it moves on to the next source.
func (p *pick) fetchFromAny(ctx context.Context, to io.Writer) error {
	for {
		out := &tally{to: to}
		err := p.files.Fetch(ctx, p.source.Node, out)
		if err == nil || out.used || ctx.Err() != nil || p.source.Info["role"] == "master" {
			return err
		}
		p.dir.leaveOut(p.source.Node, "gives no dump")
		if p.wait.settle(ctx, p.chooseSource) != nil {
			return err
		}
		p.ui.Say("Note: the dump comes from %s, after this failure: %v", p.source.Target.Address(), err)
	}
}

// tally is a writer that records whether anything was written.
type tally struct {
	to   io.Writer
	used bool
}

func (t *tally) Write(b []byte) (int, error) {
	t.used = true
	return t.to.Write(b)
}

// complete checks the dump that was fetched for a shard. If the server sent nothing at all, it first retries with
// fetchFromAny.
func (p *pick) complete(ctx context.Context, part *dumps.Fetched) error {
	if info, err := part.File.Stat(); part.Err != nil && err == nil && info.Size() == 0 {
		if part.Err = p.fetchFromAny(ctx, part.File); part.Err == nil {
			part.Err = p.files.CheckInput(ctx, part.Input)
		}
	}
	if part.Err != nil {
		return part.Err
	}
	return p.source.vouchesFor(part.Dump)
}
