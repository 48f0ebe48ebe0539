package server_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"time"

	"valkey/testenv"
	"valkey/testenv/history"
)

// requestsFor returns the name of the object that a acts on, and the pipeline that performs it. The pipeline's last
// reply is the action's result.
func requestsFor(a history.Action, generation int) (object string, pipeline [][]any) {
	name := func(kind string) string { return fmt.Sprint(kind, generation) }
	counter := name("counter")
	list := name("list")
	left := name("left")
	right := name("right")
	switch a.Verb {
	case history.Get:
		return counter, [][]any{{"GET", counter}}
	case history.Add:
		// A read comes first, so that the pipeline runs partly under the shared lock and partly under the exclusive lock.
		return counter, [][]any{{"EXISTS", counter}, {"INCRBY", counter, a.Value}}
	case history.Range:
		return list, [][]any{{"LRANGE", list, 0, -1}}
	case history.Push:
		return list, [][]any{{"RPUSH", list, a.Value}}
	case history.GetBoth:
		return left, [][]any{{"MGET", left, right}}
	default:
		return left, [][]any{{"MULTI"}, {"MGET", left, right}, {"SET", left, a.Value}, {"SET", right, a.Value}, {"EXEC"}}
	}
}

// valuesOf flattens a reply into the model's form: without OKs, and with "" for a null inside an array.
func valuesOf(reply any, nested bool) (values []string) {
	switch r := reply.(type) {
	case []any:
		for _, item := range r {
			values = append(values, valuesOf(item, true)...)
		}
	case testenv.Null:
		if nested {
			values = []string{""}
		}
	case testenv.Simple:
	default:
		values = []string{fmt.Sprint(r)}
	}
	return values
}

// TestParallelReadsAreLinearizable makes clients on four loops read and write the same few keys, and checks their
// history as `make chaos` does.
func TestParallelReadsAreLinearizable(t *testing.T) {
	const clients, generations, requests = 8, 60, 10
	verbs := []history.Verb{history.Get, history.Add, history.Range, history.Push, history.GetBoth, history.SetBoth,
		history.Get, history.Range, history.GetBoth}
	socket, began := start(t, "--io-threads", "4"), time.Now()
	conns, seen := make([]*testenv.Client, clients), make([][]history.Operation, clients)
	for n := range conns {
		conns[n] = testenv.Connect(t, socket)
	}
	for generation := range generations { // Short histories keep the linearizability check quick.
		var group sync.WaitGroup
		for n, c := range conns {
			group.Go(func() {
				rng := rand.New(rand.NewPCG(uint64(generation), uint64(n)))
				for range requests {
					o := history.Operation{Action: history.Action{Verb: verbs[rng.IntN(len(verbs))], Value: rng.Int64N(1e9)}}
					object, pipeline := requestsFor(o.Action, generation)
					o.Object = object
					o.Client = n
					o.Call = time.Since(began)
					replies := c.Pipeline(pipeline...)
					o.Return, o.Reply = time.Since(began), valuesOf(replies[len(replies)-1], false)
					seen[n] = append(seen[n], o)
				}
			})
		}
		group.Wait()
	}
	if v := history.Check(t.Context(), slices.Concat(seen...), time.Minute); len(v.Illegal)+len(v.Undecided) > 0 {
		t.Errorf("not linearizable: %v; undecided: %v", v.Illegal, v.Undecided)
	}
}
