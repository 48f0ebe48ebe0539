package routing

import (
	"valkey/frontend/command"
	"valkey/internal/slot"
	"valkey/server/engine"
)

// The kinds of Misfit that work while one shard has all slots, and fail once slots have moved.
const (
	strayScript   = "script-keys"   // The subject is the script's SHA-1.
	strayFunction = "function-keys" // The subject is the function's name.
	strayModule   = "module-keys"   // The subject is the command that a module has called.
	strayWatch    = "watch-slots"   // The subject is EXEC.
)

// strays counts the requests that use keys outside the slot by which they are routed.
type strays map[Misfit]int64

func (s *strays) count(kind, subject string) {
	if *s == nil {
		*s = strays{}
	}
	if len(*s) >= straysMax && (*s)[Misfit{kind, subject}] == 0 {
		subject = "(others)"
	}
	(*s)[Misfit{kind, subject}]++
}

// noteNested looks at a command on slot n from a script or a module. It counts a script once for each run.
func (s *strays) noteNested(c *engine.Call, n int, crossSlot error) {
	leaves := n != c.Caller().Route.Slot
	if n == NoSlot {
		leaves = crossSlot != nil || coversAllKeys(c.Cmd)
	}
	switch script := c.Script(); {
	case !leaves:
	case script == nil:
		s.count(strayModule, c.Cmd.FullName)
	case !script.Strayed:
		script.Strayed = true
		kind := strayScript
		if script.IsFunction {
			kind = strayFunction
		}
		s.count(kind, script.Name)
	}
}

// coversAllKeys reports whether a command works on the whole keyspace, of which a shard has only a part.
func coversAllKeys(cmd *command.Decl) bool {
	switch cmd.FullName {
	case "keys", "scan", "randomkey", "dbsize", "flushdb", "flushall":
		return true
	}
	return false
}

// noteWatches looks at a command on slot n from a client that watches keys. A watch guards only a transaction on the
// same server.
func (s *strays) noteWatches(c *engine.Call, n int) {
	if n == NoSlot || !c.Cmd.Is("exec") {
		return
	}
	for _, w := range c.Client.Watched {
		if slot.Of([]byte(w.Key)) != n {
			s.count(strayWatch, c.Cmd.FullName)
			return
		}
	}
}

// Strays returns how many of the Misfits have used keys outside the slot by which they were routed.
func (r *Router) Strays() (total int64) {
	for _, count := range r.misfits.strays {
		total += count
	}
	return total
}
