package main

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"syscall"

	"valkey/protocol/syncset"
	"valkey/testenv/ha"
	"valkey/testenv/lab"
)

const (
	copyNearby = "copy-nearby"
	// copyKey is written only to the copy.
	copyKey = tag + "copy"
)

func canBeCopied(c crossing) bool {
	return c.mode.isStrict() && c.persistence != noFiles && c.isSteady()
}

// neighbours are a trial's fleet or cluster, and a second one that has started from copies of its servers' folders. The
// second has the same names and passwords, but machines and sentinels of its own.
type neighbours struct {
	original, twin *trial
	// group is the id of the original's sentinels in the numbers of in-sync sets.
	group uint64
	// trespass is the first sign that the two have mixed. It counts even if it passes.
	trespass error
}

// startCopyNearby starts a copy, makes it serve as CKQUORUM advises, and restarts a replica of the original beside it.
func startCopyNearby(t *trial) (err error) {
	n := &neighbours{original: t, twin: &trial{
		options: t.options, crossing: t.crossing, ctx: t.ctx, folder: t.folder, began: t.began, timeline: t.timeline,
		bridge: t.bridge, access: t.access, hostPrefix: "copy-",
	}}
	defer func() {
		t.check(checkTrespass, n.trespass)
		for _, p := range n.twin.processes() {
			t.dismiss(p)
		}
	}()
	if n.group, err = issuerOfSet(t.first.server); err != nil {
		return err
	}
	if err := n.startTwin(); err != nil {
		return err
	}
	t.check(checkRecovery, n.await(n.writeToTwin))
	if n.trespass != nil {
		return nil
	}
	t.observeService("beside the copy", true)

	t.say("restarting %s beside the copy", t.victim.Name)
	t.victim.server.End(syscall.SIGTERM)
	pause(t.ctx, holdTime)
	if err := t.victim.server.Start(); err != nil {
		return err
	}
	t.check(checkRecovery, n.await(t.whole))
	t.check(checkRecovery, n.await(n.writeToTwin))
	return nil
}

func (n *neighbours) startTwin() (err error) {
	t, twin := n.original, n.twin
	newTopology := newSentinelFleet
	if t.mode == strictCluster {
		newTopology = newShardedFleet
	}
	if twin.topology, err = newTopology(twin); err != nil {
		return err
	}
	for i, m := range twin.machines {
		// The original keeps running, so the copies end at different writes, and a rewrite may take a file away.
		err = errors.Join(err, t.await(patience, func() error {
			return errors.Join(erase(m.server), os.CopyFS(m.server.Dir, os.DirFS(t.machines[i].server.Dir)))
		}))
	}
	for _, p := range twin.processes() {
		err = errors.Join(err, p.omit(t.refused))
	}
	return errors.Join(err, startAll(twin.processes()))
}

// await waits until obstacle returns nil, and meanwhile watches for a trespass, which ends the wait.
func (n *neighbours) await(obstacle func() error) error {
	return n.original.await(recoveryMax, func() error {
		err := obstacle()
		if n.trespass == nil {
			n.trespass = errors.Join(pointsAt(n.original, n.twin), pointsAt(n.twin, n.original), n.originalTouched())
		}
		if n.trespass != nil {
			return nil
		}
		return err
	})
}

// writeToTwin sends FORCE for each of the copy's shards for which CKQUORUM advises it, and then tries a write.
func (n *neighbours) writeToTwin() error {
	sentinel := n.twin.machines[0].sentinel
	for shard := range len(n.twin.machines) / fleetSize {
		_, advice := sentinel.ask("SENTINEL", "CKQUORUM", ha.ShardName(shard))
		if advice != nil && strings.Contains(advice.Error(), "a fleet of its own") {
			_, err := sentinel.ask("SENTINEL", "FAILOVER", ha.ShardName(shard), "FORCE")
			n.original.say("FORCE: %v, after: %v", err, advice)
		}
	}
	primary, err := n.twin.topology.locate()
	if err == nil {
		_, err = primary.server.ask("SET", copyKey, 1)
	}
	if err != nil {
		return fmt.Errorf("the copy does not serve: %w", err)
	}
	return nil
}

// pointsAt returns an error if a server of from follows one of to, or if a client of from would be sent there. A
// process that does not answer sends no client anywhere.
func pointsAt(from, to *trial) error {
	return lab.Each(from.machines, func(m *machine) error {
		info, _ := m.server.info()
		slots, _ := m.server.ask("CLUSTER", "SLOTS")
		answers := map[string]string{"INFO": info["master_host"], "CLUSTER SLOTS": slots}
		if m.sentinel != nil {
			for _, word := range []string{"GET-PRIMARY-ADDR-BY-NAME", "REPLICAS", "SENTINELS"} {
				answers["SENTINEL "+word], _ = m.sentinel.ask("SENTINEL", word, ha.Name)
			}
		}
		for question, answer := range answers {
			words := strings.FieldsFunc(answer, func(r rune) bool { return strings.ContainsRune("[ ]", r) })
			for _, other := range to.machines {
				if host, _, _ := strings.Cut(other.server.node.Addr, ":"); slices.Contains(words, host) {
					return fmt.Errorf("%s on %s names %s", question, m.Name, other.Name)
				}
			}
		}
		return nil
	})
}

// originalTouched returns an error if a server of the original has the copy's write, or has obeyed its sentinels.
func (n *neighbours) originalTouched() error {
	return lab.Each(n.original.machines, func(m *machine) error {
		if group, err := issuerOfSet(m.server); err == nil && group != 0 && group != n.group {
			return fmt.Errorf("%s has an in-sync set of another group", m.Name)
		}
		if reply, err := m.server.read(command{"EXISTS", copyKey}); err == nil && reply[0] == int64(1) {
			return fmt.Errorf("%s has a write of the copy", m.Name)
		}
		return nil
	})
}

func issuerOfSet(server *process) (group uint64, err error) {
	info, err := server.info()
	if err != nil {
		return 0, err
	}
	set, err := syncset.ParseNumber(info["sync_set"])
	return set.Group, err
}
