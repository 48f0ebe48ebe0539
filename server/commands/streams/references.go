package streams

import (
	"slices"

	"valkey/frontend/command"
	"valkey/server/engine"
	"valkey/store/streams"
)

// references says how the deletion of an entry treats the groups that refer to it, by the options of Redis 8.2.
type references uint8

const (
	unstated   references = iota // as keepRefs
	keepRefs                     // KEEPREF: it stays pending where it is
	deleteRefs                   // DELREF: it is pending nowhere afterwards
	onlyAcked                    // ACKED: it stays unless all groups have read and acknowledged it
)

var referencesArg = command.OneOf("condition",
	command.Token("keepref", "KEEPREF"), command.Token("delref", "DELREF"), command.Token("acked", "ACKED")).
	Opt().From("8.2.0")

// take reads argument i if it is the first of these words.
func (r *references) take(c *engine.Call, i int) bool {
	switch {
	case *r != unstated:
		return false
	case c.Is(i, "keepref"):
		*r = keepRefs
	case c.Is(i, "delref"):
		*r = deleteRefs
	case c.Is(i, "acked"):
		*r = onlyAcked
	}
	return *r != unstated
}

// release acknowledges entries in all groups, and reports how often one was pending.
func release(c *engine.Call, s streams.Stream, ids []streams.ID) (n int) {
	var acked []streams.ID
	for g := range s.EachGroup {
		acked = acked[:0]
		for i := 0; i < len(ids) && g.Pending() > 0; i++ {
			if g.Ack(ids[i]) {
				acked = append(acked, ids[i])
			}
		}
		tellIDs(c, acked, wordXAck, c.Argv[1], g.Name())
		n += len(acked)
	}
	return n
}

// idsPerEffect is how many IDs one effect names at most.
const idsPerEffect = 1024

// tellIDs records commands of some words and IDs, none if there are no IDs.
func tellIDs(c *engine.Call, ids []streams.ID, words ...[]byte) {
	if !c.WantsEffects() {
		return
	}
	for some := range slices.Chunk(ids, idsPerEffect) {
		argv := append(make([][]byte, 0, len(words)+len(some)), words...)
		for _, id := range some {
			argv = append(argv, id.Append(nil))
		}
		c.Effect(argv...)
	}
}
