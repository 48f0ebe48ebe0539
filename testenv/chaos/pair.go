package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"valkey/testenv"
	"valkey/testenv/ha"
	"valkey/testenv/lab"
	"valkey/testenv/traffic"
)

const (
	pairSize = 2
	// diskBytes is the size of each node's disk, whose image is sparse.
	diskBytes = 1 << 30
	// loneLost is the warning with which the sentinels ask for FORCE.
	loneLost = "sync-lone-lost"
)

// pairFleet is two servers that may serve alone, and three sentinels. Each node has a disk that can lose power. The
// first two sentinels share the servers' machines, and the third is the tie-breaker.
type pairFleet struct {
	*sentinelFleet
	disks map[*lab.Host]*lab.Disk
	// result gets the wipes, and the count of FORCE.
	result *result
}

func (f *pairFleet) create() error {
	if err := f.sentinelFleet.create(); err != nil {
		return err
	}
	if err := lab.TryDisks(f.result.dir); err != nil {
		return fmt.Errorf("%w: %w", lab.ErrUnavailable, err)
	}
	f.disks = map[*lab.Host]*lab.Disk{}
	for _, h := range f.nodes() {
		disk := lab.DiskAt(h.Path(dataFolder))
		if err := disk.Format(diskBytes); err != nil {
			return err
		}
		f.disks[h] = disk
	}
	return nil
}

// unmount leaves the disks' images in the nodes' folders.
func (f *pairFleet) unmount() {
	for _, disk := range f.disks {
		if err := disk.Unmount(); err != nil {
			fmt.Fprintln(os.Stderr, "chaos: a disk is still mounted:", err)
		}
	}
}

// clients adds one on each server's machine. It asks no sentinel, so it finds a stale server that serves unannounced.
func (f *pairFleet) clients() ([]*client, error) {
	var local []*client
	for _, h := range f.servers {
		find := func(int, error) (*testenv.Client, error) { return dialPrimary(h, h.Addr(serverPort)) }
		local = append(local, &client{host: h, session: &traffic.Sticky{Limit: hasty, Find: find}})
	}
	others, err := f.sentinelFleet.clients()
	return append(local, others...), err
}

// machine returns the nodes that share their power with h.
func (f *pairFleet) machine(h *lab.Host) hosts {
	i := max(slices.Index(f.servers, h), slices.Index(f.sentinels, h))
	if i == pairSize {
		return hosts{h}
	}
	return hosts{f.servers[i], f.sentinels[i]}
}

func (f *pairFleet) tieBreaker() *lab.Host { return f.sentinels[pairSize] }

func (f *pairFleet) other(server *lab.Host) *lab.Host { return without(f.servers, server)[0] }

// cutPower ends the victims, and drops what they have not synced. No peer sees their connections close.
func (f *pairFleet) cutPower(victims ...*lab.Host) error {
	f.say("  cutting the power of %s", names(victims))
	return lab.Each(victims, func(h *lab.Host) error {
		unplugged := h.Unplug()
		h.Strike()
		return errors.Join(unplugged, f.disks[h].CutPower(), h.Kill(), f.disks[h].Remount(), lab.Heal(h))
	})
}

func (f *pairFleet) start(nodes ...*lab.Host) error {
	f.say("  starting %s", names(nodes))
	return lab.Each(nodes, (*lab.Host).Start)
}

// waitUpTo waits a random time.
func (f *pairFleet) waitUpTo(ctx context.Context, most time.Duration) error {
	return testenv.Pause(ctx, time.Duration(f.rng.Int64N(int64(most))))
}

// recoverByForce is like [trial.recover], but does what the manual tells an operator to do if the sentinels ask for
// FORCE. That excuses no loss.
func (f *pairFleet) recoverByForce(ctx context.Context) error {
	if err := errors.Join(f.lab.Heal(), f.repair()); err != nil {
		return err
	}
	return f.await(ctx, "the fleet is whole", func() error {
		obstacle := f.whole()
		if obstacle != nil && f.asksForForce() {
			reply, err := ha.Ask(f.view.Sentinels[0], patient, "SENTINEL", "FAILOVER", f.view.Name(), "FORCE")
			f.say("  the sentinels warn of %s; FORCE: %v, %v", loneLost, reply, err)
			if err == nil {
				f.result.forced++
			}
		}
		return obstacle
	})
}

// asksForForce reports whether both servers answer, and every sentinel still has that warning.
func (f *pairFleet) asksForForce() bool {
	isSilent := func(n *ha.Node) bool {
		info, err := ha.Info(n, "persistence")
		return err != nil || info["loading"] != "0"
	}
	isContent := func(n *ha.Node) bool {
		reply, err := ha.Ask(n, hasty, "SENTINEL", "PRIMARY", f.view.Name())
		return err != nil || !strings.Contains(fmt.Sprint(reply), loneLost)
	}
	return !slices.ContainsFunc(f.view.Servers, isSilent) && !slices.ContainsFunc(f.view.Sentinels, isContent)
}
