package keyrestore

import (
	"cmp"
	"context"
	"strconv"
	"strings"

	"valkey/internal/slot"
)

// This file finds the extra keys: those that are selected and on a primary, but not in the dump.

// scanCount is the COUNT of each SCAN, which takes a server about a millisecond.
const scanCount = "4000"

// scan calls visit for each selected key in the primary's slots, and rarely twice. It uses a connection of its own.
func (t *keyTarget) scan(ctx context.Context, chosen *Selection, visit func(db int, key string) error) error {
	own := &keyTarget{Node: t.Another(), slots: t.slots, before: t.before}
	defer own.Close()
	if err := own.Refresh(); err != nil {
		return err
	}
	for field := range own.Info {
		db, err := strconv.Atoi(strings.TrimPrefix(field, "db"))
		if err != nil || !chosen.hasDB(db) {
			continue
		}
		if err := own.scanDB(ctx, db, chosen, visit); err != nil {
			return err
		}
	}
	return nil
}

func (t *keyTarget) scanDB(ctx context.Context, db int, chosen *Selection, visit func(int, string) error) error {
	pattern := cmp.Or(string(chosen.pattern), "*")
	if err := t.enter(db); err != nil {
		return err
	}
	for cursor := ""; cursor != "0" && ctx.Err() == nil; {
		v, err := t.Exchange("SCAN", cmp.Or(cursor, "0"), "MATCH", pattern, "COUNT", scanCount)
		if err != nil || len(v.Elems) != 2 {
			return cmp.Or(err, t.errReply("SCAN"))
		}
		cursor = v.Elems[0].Str
		for _, key := range v.Elems[1].Elems {
			if name := []byte(key.Str); !t.slots.Has(slot.Of(name)) || !chosen.hasSlotOf(name) {
				continue
			}
			if err := visit(db, key.Str); err != nil {
				return err
			}
		}
	}
	return ctx.Err()
}

// keyCensus counts the selected keys of the primaries in the background, while the task checks and reads the dump.
type keyCensus struct {
	bySlot [slot.Count]int
	ended  chan error
}

func (j *Job) beginCensus(ctx context.Context) *keyCensus {
	c := &keyCensus{ended: make(chan error, 1)}
	go func() { // The goroutine ends with ctx.
		var err error
		for _, t := range j.targets {
			err = cmp.Or(err, t.scan(ctx, &j.opts.Selection, func(_ int, key string) error {
				c.bySlot[slot.Of([]byte(key))]++
				return nil
			}))
		}
		c.ended <- err
	}()
	return c
}

// count waits for the number of keys in slots.
func (c *keyCensus) count(slots *slot.Set) (keys int, err error) {
	if slots.Empty() {
		return 0, nil
	}
	err = <-c.ended
	for n := range slots.All() {
		keys += c.bySlot[n]
	}
	return keys, err
}

// queueExtra queues a primary's extra keys for deletion.
func (c *comparison) queueExtra(ctx context.Context, target int) error {
	return c.targets[target].scan(ctx, &c.opts.Selection, func(db int, name string) error {
		key := []byte(name)
		if _, listed := c.listed[c.hash(db, key)]; listed || !c.Source.Owned.Has(slot.Of(key)) {
			return nil
		}
		return c.queue(target, db, keyChange{key: key})
	})
}
