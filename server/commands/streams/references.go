package streams

import (
	"slices"

	"valkey/frontend/command"
	"valkey/server/engine"
	"valkey/store/streams"
)

// references is the option of Redis 8.2 that says how deleting an entry affects the consumer groups that refer to it.
type references uint8

const (
	unstated   references = iota // no option was given, which acts like keepRefs
	keepRefs                     // KEEPREF: the entry stays in the groups' pending lists
	deleteRefs                   // DELREF: the entry is also removed from all pending lists
	onlyAcked                    // ACKED: the entry is deleted only if all groups have read and acknowledged it
)

var referencesArg = command.OneOf("condition",
	command.Token("keepref", "KEEPREF"), command.Token("delref", "DELREF"), command.Token("acked", "ACKED")).
	Opt().From("8.2.0")

// take sets r from argument i, and reports whether it did. It does so if the argument is KEEPREF, DELREF or ACKED, and
// none of them came before.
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

// release acknowledges ids in all consumer groups of s, and propagates that as XACK commands. It returns the number of
// pending entries removed.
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

// idsPerEffect is the most entry IDs in one command that is propagated to the replicas and the AOF.
const idsPerEffect = 1024

// tellIDs propagates commands that consist of words followed by ids, at most idsPerEffect ids in each. With no ids it
// propagates nothing.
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
