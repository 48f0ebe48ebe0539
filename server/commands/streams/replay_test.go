package streams_test

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"strings"
	"testing"
	"time"

	"valkey/server/commands/streams"
	"valkey/server/engine/enginetest"
)

// follower executes a primary's effects, as a replica or an AOF replay does.
type follower struct{ *enginetest.Server }

// Append implements effects.Sink.
func (f follower) Append(_ int, wire []byte) { f.Do(enginetest.Strings(enginetest.Words(wire))...) }

// groupCommands are templates for every command that changes a group. Their arguments are a consumer and an entry.
var groupCommands = []string{
	"XADD s * f v",
	"XADD s * f v",
	"XREADGROUP GROUP g %[1]s COUNT 2 STREAMS s >",
	"XREADGROUP GROUP g %[1]s NOACK COUNT 1 STREAMS s >",
	"XREADGROUP GROUP g %[1]s COUNT 2 CLAIM 3000 STREAMS s >",
	"XREADGROUP GROUP g %[1]s STREAMS s 0",
	"XREADGROUP GROUP g %[1]s COUNT 1 STREAMS s %[2]s",
	"XCLAIM s g %[1]s 2000 %[2]s",
	"XCLAIM s g %[1]s 0 %[2]s JUSTID",
	"XAUTOCLAIM s g %[1]s 4000 0 COUNT 2",
	"XACK s g %[2]s",
	"XDEL s %[2]s",
	"XGROUP DELCONSUMER s g %[1]s",
}

// consumerTimes matches a consumer's seen-time and active-time. They are not replicated, because that would make every
// poll a write.
var consumerTimes = regexp.MustCompile(`(seen|active)-time", \(integer\) -?\d+`)

func TestEffectsRebuildAGroup(t *testing.T) {
	for seed := range uint64(20) {
		rng := rand.New(rand.NewPCG(seed, 0))
		primary, replica := enginetest.New(t, streams.Commands), enginetest.New(t, streams.Commands)
		primary.Engine.Effects.SetAOF(follower{replica})
		primary.Do("XGROUP", "CREATE", "s", "g", "0", "MKSTREAM")
		ids := []string{"0-1"}
		for range 60 {
			primary.Sleep(time.Second)
			replica.Sleep(time.Second)
			template := groupCommands[rng.IntN(len(groupCommands))]
			line := template
			if strings.Contains(template, "%") {
				line = fmt.Sprintf(template, fmt.Sprint("worker", rng.IntN(4)), ids[rng.IntN(len(ids))])
			}
			reply := primary.Do(strings.Fields(line)...)
			if strings.HasPrefix(line, "XADD") {
				ids = append(ids, strings.Trim(reply, `"`))
			}
			if got, want := groupState(replica), groupState(primary); got != want {
				t.Fatalf("seed %d: after %s the replica has\n%s\nand the primary\n%s", seed, line, got, want)
			}
		}
	}
}

func groupState(s *enginetest.Server) string {
	return consumerTimes.ReplaceAllString(s.Do("XINFO", "STREAM", "s", "FULL", "COUNT", "0"), "")
}
