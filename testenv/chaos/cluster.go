package main

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"sync/atomic"
	"time"

	"valkey/internal/slot"
	"valkey/testenv"
	"valkey/testenv/ha"
	"valkey/testenv/lab"
)

const (
	clusterNodes = 6
	// movedLives is how many generations of keys have their slots moved by a resharding, starting with the current one.
	// The clients switch to new keys every objectLife.
	movedLives = 3
	// dying is how long a process may still answer after SIGKILL was sent.
	dying = 5 * time.Millisecond
)

// clusterFleet is three primaries with a replica each, and a host for clients.
//
// It has only faults that lose no writes although replication is asynchronous. These include SIGKILL of a primary,
// because our server writes to its replicas' sockets before it replies. They do not include partitions.
type clusterFleet struct {
	*trial
	nodes  hosts
	users  *lab.Host
	view   ha.Cluster
	formed bool
	// layout is the layout at the time when the cluster was last healthy.
	layout ha.Layout
	// kills is incremented before and after each kill, like a seqlock. If it is odd or changes during a request, a kill
	// may have interrupted that request.
	kills atomic.Int64
}

func (f *clusterFleet) create() error {
	if err := f.chooseImage(); err != nil {
		return err
	}
	folder, err := programFolder(f.valkey)
	if err != nil {
		return err
	}
	for i := range clusterNodes {
		program := lab.Program{Folder: folder, Name: serverProgram, Args: []string{filepath.Join(lab.Home, configFile)}}
		h, err := f.lab.AddHost(fmt.Sprintf("node-%d", i+1), program)
		if err == nil {
			err = f.configureServer(h, ha.NodeConfig)
		}
		if err != nil {
			return err
		}
		f.nodes, f.view = append(f.nodes, h), append(f.view, node(h, serverPort))
	}
	f.users, err = f.lab.AddHost("clients", lab.Program{Folder: folder, Name: serverProgram, Args: idleServer})
	return err
}

func (f *clusterFleet) all() hosts { return append(slices.Clone(f.nodes), f.users) }

func (f *clusterFleet) repair() error {
	if err := lab.Each(f.all(), (*lab.Host).Start); err != nil || f.formed {
		return err
	}
	f.formed = true
	ctx, cancel := context.WithTimeout(context.Background(), recoveryMax)
	defer cancel()
	return f.view.Form(ctx)
}

func (f *clusterFleet) crashed() error { return lab.Each(f.all(), (*lab.Host).Crashed) }

func (f *clusterFleet) whole() error {
	layout, err := f.view.Whole()
	if err == nil {
		f.layout = layout
	}
	return err
}

func (f *clusterFleet) faults() []fault {
	return []fault{
		{"move-slots", func(ctx context.Context) error { return f.reshard(ctx, ha.MoveSlots) }},
		{"move-keys", func(ctx context.Context) error { return f.reshard(ctx, ha.MoveKeys) }},
		{"failover", f.failover},
		{"kill-primary", func(ctx context.Context) error { return f.kill(ctx, f.journalShard().Primary) }},
		{"kill-replica", func(ctx context.Context) error { return f.kill(ctx, f.journalShard().Replicas[0]) }},
	}
}

// journalShard returns the shard that owns the journal key. Every fault targets it, as all clients write there
// constantly.
func (f *clusterFleet) journalShard() ha.Shard {
	s, _ := f.layout.Of(journalKey)
	return s
}

// moveFunc is a way to move slots.
type moveFunc func(ctx context.Context, from, to ha.Shard, slots ...int) error

// reshard moves the slots of the keys that the clients use (the journal set and the current objects), each to the next
// shard.
func (f *clusterFleet) reshard(ctx context.Context, move moveFunc) error {
	ctx, cancel := context.WithTimeout(ctx, recoveryMax)
	defer cancel()
	used := []int{slot.Of([]byte(journalKey))}
	for life := range time.Duration(movedLives) {
		for _, k := range kinds {
			used = append(used, slot.Of([]byte(objectName(k, time.Since(f.began)+life*objectLife))))
		}
	}
	slices.Sort(used)
	for i, from := range f.layout {
		to := f.layout[(i+1)%len(f.layout)]
		slots := slices.DeleteFunc(slices.Compact(slices.Clone(used)), func(n int) bool { return !from.Owns(n) })
		if len(slots) == 0 {
			continue
		}
		f.say("  moving the slots %v from %s to %s", slots, from.Primary.Name, to.Primary.Name)
		if err := move(ctx, from, to, slots...); err != nil {
			return err
		}
	}
	return nil
}

func (f *clusterFleet) failover(ctx context.Context) error {
	replica := f.journalShard().Replicas[0]
	if _, err := ha.Ask(replica, patient, "CLUSTER", "FAILOVER"); err != nil {
		return err
	}
	return f.await(ctx, replica.Name+" is the primary", func() error {
		if info, err := ha.Info(replica, "replication"); err != nil || info["role"] != "master" {
			return errors.Join(err, errors.New("it is a replica"))
		}
		return nil
	})
}

// kill kills victim, and requires writes to succeed while it is down.
func (f *clusterFleet) kill(ctx context.Context, victim *ha.Node) error {
	f.say("  killing %s", victim.Name)
	host := f.nodes[slices.Index(f.view, victim)]
	f.kills.Add(1)
	host.Strike()
	err := testenv.Pause(ctx, dying)
	f.kills.Add(1)
	if err := errors.Join(err, host.Kill()); err != nil {
		return err
	}
	return f.awaitWrites(ctx)
}
