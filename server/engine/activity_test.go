package engine_test

import (
	"bytes"
	"fmt"
	"testing"

	"valkey/server/commands/families"
	"valkey/server/commands/scripting"
	"valkey/server/engine"
	"valkey/server/engine/enginetest"
)

var watchedRequests = []string{"GET k", "SET k v", "LRANGE list 0 10", "EVAL return(1) 1 k argument"}

// repeater returns a function that runs a request as a whole batch.
func repeater(tb testing.TB, request string, minSyncReplicas int64) func() {
	tb.Helper()
	s := enginetest.New(tb, families.All()...)
	scripting.Open(&s.Engine.Parts)
	s.Config.MinSyncReplicas = minSyncReplicas
	batch := []engine.Prepared{{Client: s.Client("a"), Argv: bytes.Fields([]byte(request))}}
	s.Engine.Prepare(batch)
	return func() {
		s.Engine.Execute(&batch[0])
		s.Engine.After()
		batch[0].Client.W.Cut(0)
	}
}

func TestActivityAllocatesNothing(t *testing.T) {
	for _, request := range watchedRequests {
		plain := testing.AllocsPerRun(100, repeater(t, request, 0))
		if watched := testing.AllocsPerRun(100, repeater(t, request, 1)); watched != plain {
			t.Errorf("%s: %v allocations instead of %v", request, watched, plain)
		}
	}
}

func BenchmarkActivity(b *testing.B) {
	for _, request := range watchedRequests {
		for replicas := range int64(2) {
			b.Run(fmt.Sprint(request, "/", replicas), func(b *testing.B) {
				run := repeater(b, request, replicas)
				for b.Loop() {
					run()
				}
			})
		}
	}
}
