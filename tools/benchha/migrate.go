package main

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"valkey/internal/slot"
	"valkey/testenv"
	"valkey/testenv/ha"
)

// The migration moves the first half of the slots of one of three shards, with 100,000 keys of 100 bytes.
const (
	migrateSlots = 2730
	migrateKeys  = 100_000
	migrateWait  = 5 * time.Second // Timeout of WAIT for a replica.
)

// clusterMigrate moves slots between the first two shards by CLUSTER MIGRATESLOTS, while a client writes.
func clusterMigrate(ctx context.Context, s *side, _ options, layout ha.Layout) error {
	from, to := layout[0], layout[1]
	if to.Owns(0) {
		from, to = to, from
	}
	source, err := testenv.Dial(from.Primary.Addr)
	if err != nil {
		return err
	}
	defer source.Close()
	target, err := testenv.Dial(to.Primary.Addr)
	if err != nil {
		return err
	}
	defer target.Close()
	keys, err := fillMovingSlots(source)
	if err == nil {
		err = expect(source, int64(1), "WAIT", 1, migrateWait.Milliseconds())
	}
	if err == nil {
		err = s.moveUnderWriter(ctx, source, target, to.ID, keys)
	}
	if err != nil {
		return err
	}
	return errors.Join(expect(target, int64(len(keys)), "DBSIZE"),
		expect(target, int64(1), "WAIT", 1, migrateWait.Milliseconds()))
}

func expect(c *testenv.Client, want any, args ...any) error {
	v, err := c.Call(args...)
	if err == nil && v != want {
		err = fmt.Errorf("%v: %v, want %v", args, v, want)
	}
	return err
}

// fillMovingSlots writes migrateKeys keys into the slots that will move, and returns their names.
func fillMovingSlots(c *testenv.Client) (keys []string, err error) {
	const batch = 1000
	var wire []byte
	for i := 0; len(keys) < migrateKeys && err == nil; i++ {
		key := fmt.Sprint("key:", i)
		if slot.Of([]byte(key)) >= migrateSlots {
			continue
		}
		keys, wire = append(keys, key), testenv.AppendCommand(wire, "SET", key, strings.Repeat("v", 100))
		if len(keys)%batch == 0 {
			err, wire = c.Send(wire), wire[:0]
			for read := 0; read < batch && err == nil; read++ {
				_, err = c.Read()
			}
		}
	}
	return keys, err
}

// moveUnderWriter starts the migration, and writes to the moving keys one by one, following MOVED. The total time ends
// with the first write that the target accepts; the stall is the longest time between two accepted writes.
func (s *side) moveUnderWriter(ctx context.Context, source, target *testenv.Client, id string, keys []string) error {
	const ok = testenv.Simple("OK")
	start := time.Now()
	if err := expect(source, ok, "CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", 0, migrateSlots-1, "NODE", id); err != nil {
		return err
	}
	owner := source
	last := start
	value := strings.Repeat("w", 100)
	var stall time.Duration
	for i := 0; ctx.Err() == nil; i++ {
		v, err := owner.Call("SET", keys[i%len(keys)], value)
		switch now := time.Now(); {
		case err != nil:
			return err
		case strings.HasPrefix(fmt.Sprint(v), "MOVED"):
			owner = target
		case v != ok:
			return fmt.Errorf("SET: %v", v)
		default:
			stall, last = max(stall, now.Sub(last)), now
			if owner == target {
				s.add("1 total, ms", ms(now.Sub(start)))
				s.add("2 longest stall, ms", ms(stall))
				return nil
			}
		}
	}
	return fmt.Errorf("the slots have not moved: %w", ctx.Err())
}
