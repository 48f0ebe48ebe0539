package sessions

import (
	"reflect"
	"testing"

	"valkey/frontend/session"
	"valkey/server/engine"
	"valkey/server/repl"
)

func FuzzLocalLog(f *testing.F) {
	covered := encodeCoverage(coverage{sources: session.FromModules})
	f.Add(covered, appendLocal(nil, message{7, 1, session.Shard, []byte("c"), []byte("text")}))
	f.Add(covered, []byte{7, 0, 0, 9, 'c'})
	f.Add(covered[:3], []byte{})
	e := new(engine.Engine)
	e.History = repl.New(repl.NoID, 0)
	f.Fuzz(func(t *testing.T, covered, messages []byte) {
		var first, second localLog
		first.takeCoverage(e, covered)
		first.takeMessages(messages)
		for i, parts := range first.opening(0) {
			if i == 0 {
				second.takeCoverage(e, parts[1])
			} else {
				second.takeMessages(parts[1])
			}
		}
		if !reflect.DeepEqual(first.young, second.young) || first.coverage.sources != second.coverage.sources {
			t.Fatalf("the copy of %+v is %+v", first, second)
		}
		first.cutAt(7)
	})
}
