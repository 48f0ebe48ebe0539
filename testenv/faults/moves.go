package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"valkey/internal/slot"
	"valkey/testenv"
	"valkey/testenv/ha"
	"valkey/testenv/traffic"
)

// This file moves slots while a fault strikes.

const (
	// moveRest lets each client be served between two moves of its slot. Libraries follow few redirections in a row.
	moveRest = 500 * time.Millisecond
	// moveMax is how long a move is awaited before it is ordered again.
	moveMax = time.Second
	// moveSpan is about as long as the move of one slot takes. A strike comes at a random moment of it.
	moveSpan = 20 * time.Millisecond
	movePoll = 50 * time.Millisecond

	// The cargo makes a rebalance last long enough for a strike to meet it.
	cargoKeys  = 20_000
	cargoBytes = 1 << 10
)

var rebalance = []string{"rebalance", "--yes"}

// moves is the moving of slots in one trial. In most cells there is none, and its methods do nothing.
type moves struct {
	site    *site
	cancel  context.CancelFunc
	running sync.WaitGroup
	// begun gets a signal, if anyone waits for it, when a move from or to the first shard has begun.
	begun chan struct{}
	// completed counts the moves of the clients' slots.
	completed atomic.Int64
}

// startMoves returns when a move is under way that the strike can meet. The caller must call stop even after an error.
func (s *site) startMoves(ctx context.Context) (*moves, error) {
	m := &moves{site: s, begun: make(chan struct{})}
	ctx, m.cancel = context.WithCancel(ctx)
	switch {
	case s.cell.place == rebalancing:
		return m, m.startRebalance(ctx)
	case s.cell.place.keepsMoving():
		return m, m.startRotation(ctx)
	}
	return m, nil
}

func (m *moves) stop() {
	m.cancel()
	m.running.Wait()
}

// finish ends the moves after the repair, and returns an error unless slots can still move.
func (m *moves) finish(ctx context.Context) error {
	switch place := m.site.cell.place; {
	case place == rebalancing:
		m.running.Wait()
		return m.site.task(ctx, rebalance...) // The manual says to run it again after an interruption.
	case place.keepsMoving():
		defer m.stop()
		return m.awaitMore(ctx, 1)
	}
	return nil
}

func (m *moves) startRebalance(ctx context.Context) error {
	m.running.Go(func() { _ = m.site.task(ctx, rebalance...) }) // The fault may make it fail.
	return testenv.PollEvery(ctx, testenv.Patience, time.Millisecond, func() error {
		info, err := ha.Info(m.site.view.Servers[0], "cluster")
		if err == nil && info["shard_exporting_slots"] == "0" {
			return errors.New("rebalance moves no slots")
		}
		return err
	})
}

// loadCargo writes keys of all slots to the first shard, which must own them.
func (s *site) loadCargo() error {
	c, err := s.view.Servers[0].Dial(askMax)
	if err != nil {
		return err
	}
	defer c.Close()
	var commands [][]any
	for n := range cargoKeys {
		commands = append(commands, []any{"SET", fmt.Sprint("cargo:", n), strings.Repeat("x", cargoBytes)})
	}
	_, err = traffic.Exchange(c, askMax, commands...)
	return err
}

func (m *moves) startRotation(ctx context.Context) error {
	for _, tag := range m.site.tags {
		m.running.Go(func() {
			for testenv.Pause(ctx, moveRest+rand.N(moveRest)) == nil {
				if m.passOn(ctx, slot.Of([]byte(tag))) == nil { // A fault may refuse a move, or call it off.
					m.completed.Add(1)
				}
			}
		})
	}
	if err := m.awaitMore(ctx, shardCount); err != nil {
		return err
	}
	select {
	case <-m.begun:
		return testenv.Pause(ctx, rand.N(moveSpan))
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(testenv.Patience):
		return errors.New("the first shard takes part in no move")
	}
}

func (m *moves) awaitMore(ctx context.Context, count int64) error {
	wanted := m.completed.Load() + count
	return testenv.Poll(ctx, testenv.Patience, func() error {
		if m.completed.Load() < wanted {
			return errors.New("no slot moves")
		}
		return nil
	})
}

// passOn moves a slot from its shard to the next.
func (m *moves) passOn(ctx context.Context, number int) error {
	owners, err := m.site.owners()
	if err != nil {
		return err
	}
	source := owners[number]
	next := (m.site.shardOf(source) + 1) % shardCount
	// Each shard keeps most of its slots, so its primary is among the owners.
	target := owners[slices.IndexFunc(owners, func(n *ha.Node) bool { return m.site.shardOf(n) == next })]
	if err := ha.BeginMove(source, target, slot.Range{First: number, Last: number}); err != nil {
		return err
	}
	if m.site.shardOf(source) == 0 || next == 0 {
		select {
		case m.begun <- struct{}{}:
		default:
		}
	}
	return testenv.PollEvery(ctx, moveMax, movePoll, func() error {
		owners, err := m.site.owners()
		if err == nil && m.site.shardOf(owners[number]) != next {
			return fmt.Errorf("slot %d has not moved", number)
		}
		return err
	})
}
