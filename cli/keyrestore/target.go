package keyrestore

import (
	"cmp"
	"fmt"
	"math"
	"strconv"

	"valkey/cli/dumps"
	"valkey/cli/remote"
	"valkey/cli/report"
	"valkey/cli/sentinels"
	"valkey/internal/slot"
)

// keyTarget is a primary on which some keys are restored.
type keyTarget struct {
	*remote.Node
	slots slot.Set
	// before is the primary's INFO at the start of the task.
	before sentinels.Row
	// payloadMax is the length of the longest value that the primary accepts in a command.
	payloadMax int64
	// changesCache is set if a planned change is in a database for which isEvictable holds.
	isEvictable  func(db int) bool
	changesCache bool
	// losesValues is set if a planned change overwrites or deletes a key.
	losesValues bool
	// loggedBytes estimates what the planned changes add to the AOF.
	loggedBytes int64
}

// AddPrimary adds a server, the slots that it owns, and its evictable databases. The job opens a connection of its own.
func (j *Job) AddPrimary(primary *remote.Node, slots *slot.Set, isEvictable func(db int) bool) {
	t := &keyTarget{Node: primary.Another(), slots: *slots, before: primary.Info, isEvictable: isEvictable}
	t.Patience = dumps.TransferSilenceMax
	limits, _ := t.Record("CONFIG", "GET", "proto-max-bulk-len", "client-query-buffer-limit") // It may be switched off.
	t.payloadMax = cmp.Or(min(limits.Int("proto-max-bulk-len"), limits.Int("client-query-buffer-limit")), math.MaxInt64)
	j.targets = append(j.targets, t)
}

// beganMs returns the primary's Unix time at the start of the task.
func (t *keyTarget) beganMs() int64 { return t.before.Int("server_time_usec") / 1000 }

// enter connects if necessary, updates t.Info, and selects a database. It fails unless the same process is still the
// primary. Nothing else reconnects, so no command can reach the wrong database.
func (t *keyTarget) enter(db int) error {
	if err := t.Refresh(); err != nil {
		return err
	}
	if t.Info["role"] != "master" || t.Info["run_id"] != t.before["run_id"] {
		return fmt.Errorf("%s has restarted, or is no longer the primary", t.Node)
	}
	// Reading a key for comparison should not protect it from eviction. Older servers refuse this.
	if _, err := t.Exchange("CLIENT", "NO-TOUCH", "ON"); err != nil && remote.Refusal(err) == "" {
		return err
	}
	if _, err := t.Exchange("SELECT", strconv.Itoa(db)); err != nil {
		return fmt.Errorf("database %d: %w", db, err)
	}
	return nil
}

// checkRoom fails if growing by so many bytes would take the primary over maxmemory, according to its last INFO. Spared
// keys may take the room of a cache, as they do when clients write them. Other keys could evict each other.
func (t *keyTarget) checkRoom(bytes int64) error {
	limit, used := t.Info.Int("maxmemory"), t.Node.CountedMemory()
	if t.SparesDatabases() && !t.changesCache {
		used = t.Unevictable()
	}
	if free := max(limit-used, 0); limit > 0 && bytes > free {
		return fmt.Errorf("%s needs about %s more, and has %s left before it evicts keys or refuses writes: raise "+
			"maxmemory above %s, or restore fewer keys", t.Node, report.Size(bytes), report.Size(free),
			report.Size(used+bytes))
	}
	return nil
}

// pace gives the replicas up to a second to catch up, so that the task does not overrun their output buffers.
func (t *keyTarget) pace() error {
	_, err := t.Exchange("WAIT", strconv.Itoa(len(t.Node.Followers())), "1000")
	return err
}
