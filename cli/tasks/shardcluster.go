package tasks

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"valkey/cli/client"
	"valkey/cli/remote"
	"valkey/cli/retry"
	"valkey/cli/sentinels"
	"valkey/internal/slot"
)

// lockCluster takes every shard's task lease, which keeps other operator tasks out. It returns the cluster as it is
// then, since other tasks may have changed it during the wait.
func lockCluster(ctx context.Context, r *runner, c *strictCluster) (*strictCluster, error) {
	if err := r.lock(ctx, settleMax, c.names()...); err != nil {
		return nil, err
	}
	var now *strictCluster
	err := r.wait.settle(ctx, func() (err error) {
		now, err = clusterByID(r.dir, c.id)
		return err
	})
	if err == nil && slices.ContainsFunc(now.names(), func(name string) bool { return c.named(name) == nil }) {
		err = fmt.Errorf("the shards have become %s meanwhile: run the task again", strings.Join(now.names(), ", "))
	}
	return now, err
}

func clusterByID(d *directory, id string) (*strictCluster, error) {
	clusters, unread, err := strictClusters(d)
	switch i := slices.IndexFunc(clusters, func(c *strictCluster) bool { return c.id == id }); {
	case err != nil:
		return nil, err
	case i >= 0:
		return clusters[i], nil
	case len(unread) > 0:
		return nil, unread[0]
	}
	return nil, retry.Finalf("the sentinels no longer watch the cluster %s", id)
}

// servingShard reads the shard name, and fails unless its primary is serving.
func servingShard(d *directory, name string) (*strictShard, error) {
	s, err := readShard(d, name)
	switch {
	case err != nil:
		return nil, err
	case s == nil:
		return nil, fmt.Errorf("the primary of %s has no slot map", name)
	}
	return s, s.checkServes()
}

// checkServes fails unless the shard's map was read from a primary that holds the lease of strict mode. Only such a
// primary is sure to have the latest map.
func (s *strictShard) checkServes() error {
	switch p := s.primary; {
	case s.speaker != p:
		return fmt.Errorf("%s, the primary of %s, does not answer", p, s.name)
	case p.Info["role"] != "master":
		return fmt.Errorf("%s is no longer the primary of %s", p, s.name)
	case p.Info.Int("sync_lease_ms") == 0:
		return fmt.Errorf("%s, the primary of %s, has no lease of strict mode: %s", p, s.name, p.Info["sync_obstacle"])
	}
	return nil
}

// checkAtRest fails if the shard's slot map may still change by itself: a slot move is under way or undecided, or the
// map is not yet on the disk of every in-sync server.
func (s *strictShard) checkAtRest() error {
	switch info := s.speaker.Info; {
	case info.Int("shard_exporting_slots")+info.Int("shard_importing_slots") > 0:
		return retry.Busy(fmt.Errorf("%s is moving slots", s.name))
	case info.Int("shard_prepared_slots") > 0 || !s.slotMap.slots(slotPrepared).Empty():
		return fmt.Errorf("%s has yet to learn from their source whether it owns %s; if that shard is gone for good, "+
			"shard remove --dead keeps their keys, and if it has lost its data, SLOTMAP CLAIM does",
			s.name, describeSlots(s.slotMap.slots(slotPrepared)))
	case info["shard_map_synced"] != "1":
		return fmt.Errorf("the slot map of %s has yet to reach the disks of all its members", s.name)
	}
	return nil
}

// failoverPatience returns how long a task waits for a shard that is not serving. It includes down-after-milliseconds,
// to leave time for a failover.
func (c *strictCluster) failoverPatience() time.Duration {
	var longestMs int64
	for _, s := range c.shards {
		longestMs = max(longestMs, s.record.Int("down-after-milliseconds"))
	}
	return settleMax + time.Duration(longestMs)*time.Millisecond
}

// noticePatience is the timeout of awaitNoticed, long enough for a sentinel to poll a shard's primary a few times.
const noticePatience = 3 * time.Second

// awaitNoticed waits briefly until the sentinels have seen the shards' current slots, so that a status right after the
// task shows its result. The work is done by then, so a timeout is not an error.
func awaitNoticed(ctx context.Context, r *runner, shards ...*strictShard) {
	_ = r.wait.within(ctx, noticePatience, func() error {
		return remote.Each(r.dir.presentSentinels(), func(sentinel *remote.Node) error {
			for _, s := range shards {
				if sentinel.Suspect {
					return nil
				}
				v, err := local(sentinel, "MASTER", s.name)
				row := sentinels.Fields(v)
				if err == nil && (row["shard-id"] != s.id || row["shard-slot-ranges"] != slot.RangesText(s.owned().Ranges())) {
					return fmt.Errorf("%s has yet to read the slots of %s", sentinel, s.name)
				}
			}
			return nil
		})
	})
}

// ownedSlots returns the slots that any shard owns.
func (c *strictCluster) ownedSlots() *slot.Set {
	owned := new(slot.Set)
	for _, s := range c.shards {
		owned.Join(s.owned())
	}
	return owned
}

// answering returns the servers of shards that answer now. It leaves the others out for the rest of the task.
func (d *directory) answering(shards []*strictShard) (servers []*remote.Node) {
	for _, s := range shards {
		for _, n := range s.servers() {
			switch {
			case slices.Contains(d.absent, n):
			case n.IsSilent():
				d.leaveOut(n, silent)
			default:
				servers = append(servers, n)
			}
		}
	}
	return servers
}

// leaveOutSilentSentinels lets a task that should update every sentinel proceed with a majority. For each sentinel that
// does not answer, it adds a note to p that advises remedy. The fleet like, if not nil, is one that all sentinels
// watch; it is used to detect sentinels missing from --sentinel.
func (d *directory) leaveOutSilentSentinels(p *plan, like *fleet, remedy string) error {
	for _, s := range d.sentinels {
		switch err := s.Order("PING"); {
		case retry.IsFinal(err):
			return err
		case err != nil:
			d.leaveOut(s, silent)
			p.note("%s %s, and is left out: when it has returned, %s", s, silent, remedy)
		}
	}
	if present := len(d.presentSentinels()); 2*present <= len(d.sentinels) {
		return fmt.Errorf("only %d of the %d sentinels answer", present, len(d.sentinels))
	}
	if like == nil {
		return nil
	}
	peers := slices.DeleteFunc(slices.Clone(like.peerRows), sentinels.Unreachable)
	if running := len(peers) + 1; running > len(d.presentSentinels()) {
		return fmt.Errorf("%d sentinels watch %s, and the task reaches %d: list all of them in --sentinel", running,
			like.name, len(d.presentSentinels()))
	}
	return nil
}

// doubtAdopted asks the operator for confirmation if s is still in the state "adopted", in which it also serves
// non-cluster clients. when is a phrase for the message that says when those clients start to get MOVED, such as "From
// the first move on".
func doubtAdopted(r *runner, p *plan, s *strictShard, when string) {
	if s.speaker.Info["shard_state"] != stateAdopted {
		return
	}
	p.note("%s still serves Sentinel clients, the front port and plain clients. %s, they get MOVED for the keys of "+
		"other shards, so every application needs a cluster client, and every front port needs --cluster", s.name, when)
	if clients := sentinelClients(r.dir, s.name); clients != "" {
		p.note("these clients or front ports are connected to the sentinels now: %s", clients)
	}
	p.question = "Do all applications use cluster clients?"
}

// sentinelClients lists the hosts, names and libraries of the clients connected to the sentinels, except other
// sentinels, this task, and the front ports with --cluster of the shard name. It misses a client that asks for the
// primary and then disconnects.
func sentinelClients(d *directory, name string) string {
	const clientsShown = 10
	lacksCluster := map[string]bool{}
	for _, p := range frontPortsAt(d.presentSentinels(), name) {
		lacksCluster[p.IP] = lacksCluster[p.IP] || !p.ServesCluster
	}
	var found []string
	for _, s := range d.presentSentinels() {
		if s.Suspect {
			continue
		}
		clients, _ := s.OtherClients() // The note is only advice.
		for _, c := range clients {
			if strings.HasPrefix(c["name"], "sentinel-") || c["cmd"] == "sentinel|task" || c["cmd"] == "sentinel|prove" {
				continue
			}
			host, _ := client.SplitAddress(c["addr"])
			if lacks, hasFrontPort := lacksCluster[host]; hasFrontPort && !lacks && c["cmd"] == "sentinel|front" {
				continue
			}
			if label := strings.TrimSpace(c["name"] + " " + c["lib-name"]); label != "" {
				host += " (" + label + ")"
			}
			found = append(found, host)
		}
	}
	slices.Sort(found)
	if found = slices.Compact(found); len(found) > clientsShown {
		found = append(found[:clientsShown], "...")
	}
	return strings.Join(found, ", ")
}

// unchangedPlan returns the plan for a task that has nothing to do. It only prints p's notes and why.
func unchangedPlan(r *runner, p *plan, why string) *plan {
	return &plan{direct: func(context.Context) error {
		for _, note := range p.notes {
			r.ui.Say("Note: %s", note)
		}
		r.ui.Say("%s", nothingToDo(why))
		return nil
	}}
}
