package tasks

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	"valkey/cli/preflight"
	"valkey/cli/remote"
	"valkey/cli/report"
	"valkey/cli/sentinels"
	"valkey/frontend/resp"
	"valkey/internal/slot"
)

// weighedKeys is the COUNT of each SCAN that weighs keys. It keeps each batch of commands short.
const weighedKeys = 250

// measurement is what is known of the memory of a shard's slots.
type measurement struct {
	slotSizes
	// placed has the slots whose sizes were measured. The others are guessed from their numbers of keys.
	placed slot.Set
	// spared is the part of the sizes that lies outside the shard's evictable-databases.
	spared slotSizes
}

// measure updates t.sizes for s. Releases up to 0.7.0 do not tell the bytes of their slots, so each key has to be
// weighed. That takes long, and is done only if the data whose slots are unknown exceeds slackBytes.
func (t *reshaping) measure(ctx context.Context, s *strictShard, slackBytes int64) error {
	bytes, err := askSlotBytes(s.primary, "BYTES")
	if remote.Refusal(err) != "" {
		known := t.sizes[s.name]
		unplaced := s.dataBytes()
		if known != nil {
			unplaced -= known.of(commonSlots(&known.placed, s.owned()))
		}
		switch {
		case unplaced > slackBytes:
			bytes, err = t.weighKeys(ctx, s.primary)
			if remote.Refusal(err) != "" {
				t.ui.Caveat("the sizes of the slots of %s are guessed from their numbers of keys: %v", s.name, err)
			}
		case known != nil:
			return nil
		}
	}
	m := new(measurement)
	switch {
	case err == nil:
		m.slotSizes, m.placed = *bytes, *s.owned()
	case remote.Refusal(err) == "":
		return err
	}
	t.sizes[s.name] = m
	if err := s.spreadRest(&m.slotSizes); err != nil {
		return err
	}
	return t.measureSpared(s, m)
}

// dataBytes returns the memory of the shard's keys, with the tables and indexes that grow with them.
func (s *strictShard) dataBytes() int64 {
	info := s.primary.Info
	tables := info.Int("used_memory_overhead")
	for _, other := range []string{
		"used_memory_startup", "used_memory_scripts", "mem_clients_normal", "mem_total_replication_buffers", "mem_aof_buffer",
	} {
		tables -= info.Int(other)
	}
	return info.Int("used_memory_dataset") + max(tables, 0)
}

func askSlotBytes(n *remote.Node, subcommand string) (*slotSizes, error) {
	v, err := n.Repeatable("SLOTMAP", subcommand)
	sizes := new(slotSizes)
	for _, row := range v.Elems {
		if isSlotRow(row) {
			sizes[row.Elems[0].Int] = row.Elems[1].Int
		}
	}
	return sizes, err
}

func isSlotRow(row resp.Value) bool {
	return len(row.Elems) == 2 && row.Elems[0].Int >= 0 && row.Elems[0].Int < slot.Count
}

// spreadRest adds the data that sizes does not account for, in proportion to the slots' key counts.
func (s *strictShard) spreadRest(sizes *slotSizes) error {
	stats, err := s.primary.Repeatable("CLUSTER", "SLOT-STATS", "SLOTSRANGE", "0", strconv.Itoa(slot.Count-1))
	if err != nil {
		return err
	}
	counts, owned := new(slotSizes), s.owned()
	for _, row := range stats.Elems {
		if isSlotRow(row) {
			counts[row.Elems[0].Int] = sentinels.Fields(row.Elems[1]).Int("key-count")
		}
	}
	keys, rest := counts.of(owned), max(s.dataBytes()-sizes.of(slot.Every()), 0)
	hasKeys := len(preflight.DatabasesWithKeys(s.primary)) > 0
	for n := range owned.All() {
		switch {
		case keys > 0:
			sizes[n] += int64(float64(rest) * float64(counts[n]) / float64(keys))
		case hasKeys: // SLOT-STATS misses the keys of other databases, so divide evenly.
			sizes[n] += rest / int64(owned.Len())
		}
	}
	return nil
}

// weighKeys adds up the MEMORY USAGE of every key. A sample would miss the few huge keys that matter.
func (t *reshaping) weighKeys(ctx context.Context, primary *remote.Node) (*slotSizes, error) {
	n, sizes := primary.Another(), new(slotSizes)
	defer n.Close()
	for db := range preflight.DatabasesWithKeys(primary) {
		if _, err := n.Do("SELECT", strconv.Itoa(db)); err != nil {
			return nil, err
		}
		for cursor, more := "0", true; more; more = cursor != "0" {
			var err error
			if cursor, err = weighPage(n, cursor, sizes); err != nil {
				return nil, err
			}
			if ctx.Err() != nil {
				return nil, report.ErrInterrupted
			}
			t.ui.Progress("weighing the keys of %s", n)
		}
	}
	return sizes, nil
}

func weighPage(n *remote.Node, cursor string, sizes *slotSizes) (next string, err error) {
	page, err := n.Exchange("SCAN", cursor, "COUNT", strconv.Itoa(weighedKeys))
	if err != nil {
		return "", err
	}
	if len(page.Elems) != 2 {
		return "", fmt.Errorf("%s answers SCAN with no page of keys", n)
	}
	keys := page.Elems[1].Elems
	for _, key := range keys {
		n.Conn.Queue("MEMORY", "USAGE", key.Str)
	}
	if err := errors.Join(n.Conn.SetDeadline(time.Now().Add(remote.AnswerMax)), n.Conn.Flush()); err != nil {
		return "", n.Broken(err)
	}
	for _, key := range keys {
		usage, err := n.Conn.Reply()
		if err != nil {
			return "", n.Broken(err)
		}
		if usage.IsError() {
			return "", remote.RefusalError{Node: n, What: "MEMORY USAGE", Text: sentinels.Word(usage)}
		}
		sizes[slot.Of([]byte(key.Str))] += usage.Int
	}
	return page.Elems[0].Str, nil
}
