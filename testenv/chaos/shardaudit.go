package main

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"valkey/internal/slot"
	"valkey/testenv"
	"valkey/testenv/ha"
	"valkey/testenv/traffic"
)

// probesPerBatch keeps the audit's pipelines within the sockets' buffers.
const probesPerBatch = 1024

// slotAudit is the result of the final check of a strict cluster's slots and keys.
type slotAudit struct {
	// begun and completed count slot moves.
	begun, completed int64
	findings         []string
}

// found returns the findings. It may be called on a nil audit.
func (a *slotAudit) found() []string {
	if a == nil {
		return nil
	}
	return a.findings
}

// holdings records which slots one server serves and which keys it holds.
type holdings struct {
	name   string
	shard  int
	serves slot.Set
	// keys is the server's sorted reply to KEYS.
	keys []string
	// counted is the sum of COUNTKEYSINSLOT over all slots. It includes keys that KEYS does not list.
	counted int
}

// auditSlots checks a cluster at rest by what its servers actually serve and hold, rather than by their slot maps.
func (f *shardedFleet) auditSlots() (*slotAudit, error) {
	probes := keyOfEachSlot()
	var all []holdings
	for i, s := range f.cluster.Shards {
		for _, n := range s.Servers {
			h := holdings{name: n.Name, shard: i}
			if err := h.read(n, probes); err != nil {
				return nil, fmt.Errorf("the slots and keys of %s: %w", n.Name, err)
			}
			all = append(all, h)
		}
	}
	return &slotAudit{begun: f.mover.begun.Load(), completed: f.mover.completed.Load(), findings: misplaced(all)}, nil
}

func keyOfEachSlot() []string {
	keys := make([]string, slot.Count)
	for n, missing := 0, slot.Count; missing > 0; n++ {
		key := "probe-" + strconv.Itoa(n)
		if number := slot.Of([]byte(key)); keys[number] == "" {
			keys[number] = key
			missing--
		}
	}
	return keys
}

func (h *holdings) read(n *ha.Node, probes []string) error {
	c, err := n.Dial(patient)
	if err != nil {
		return err
	}
	defer c.Close()
	for batch := range slices.Chunk(probes, probesPerBatch) {
		if err := h.probe(c, batch); err != nil {
			return err
		}
	}
	listing, err := traffic.Exchange(c, patient, []any{"READONLY"}, []any{"KEYS", "*"})
	if err != nil {
		return err
	}
	h.keys = slices.Sorted(slices.Values(flatten(listing)))
	return nil
}

// probe asks the server about each key. Unless it redirects, the key's slot is added to h.serves. The number of keys in
// the slot is added to h.counted.
func (h *holdings) probe(c *testenv.Client, keys []string) error {
	var request []byte
	for _, key := range keys {
		request = testenv.AppendCommand(request, "EXISTS", key)
		request = testenv.AppendCommand(request, "CLUSTER", "COUNTKEYSINSLOT", slot.Of([]byte(key)))
	}
	if err := c.Send(request); err != nil {
		return err
	}
	for _, key := range keys {
		reply, err := c.ReadWithin(patient)
		if err != nil {
			return err
		}
		if text, refused := reply.(testenv.Error); !refused {
			h.serves.Add(slot.Of([]byte(key)))
		} else if !strings.HasPrefix(string(text), "MOVED ") {
			return fmt.Errorf("EXISTS %s: %s", key, text)
		}
		reply, err = c.ReadWithin(patient)
		count, isCount := reply.(int64)
		if !isCount {
			return errors.Join(err, fmt.Errorf("COUNTKEYSINSLOT answers %v", reply))
		}
		h.counted += int(count)
	}
	return nil
}

// misplaced reports each slot that is not served by exactly one server, each key held outside the shard that serves its
// slot, and each server that has hidden keys or whose keys differ from those of its shard's first server.
func misplaced(all []holdings) (findings []string) {
	shardOf := make([]int, slot.Count)
	for number := range slot.Count {
		var servers []string
		for _, h := range all {
			if h.serves.Has(number) {
				servers, shardOf[number] = append(servers, h.name), h.shard
			}
		}
		if len(servers) != 1 {
			findings = append(findings, fmt.Sprintf("slot %d is served by %v", number, servers))
		}
	}
	for _, h := range all {
		for _, key := range h.keys {
			if shardOf[slot.Of([]byte(key))] != h.shard {
				findings = append(findings, fmt.Sprintf("%s holds %s, which is another shard's", h.name, key))
			}
		}
		if h.counted != len(h.keys) {
			findings = append(findings, fmt.Sprintf("%s has %d keys, and lists %d", h.name, h.counted, len(h.keys)))
		}
		first := all[slices.IndexFunc(all, func(other holdings) bool { return other.shard == h.shard })]
		if !slices.Equal(h.keys, first.keys) {
			findings = append(findings, fmt.Sprintf("%s and %s have different keys", h.name, first.name))
		}
	}
	return findings
}
