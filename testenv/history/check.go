package history

import (
	"context"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/anishathalye/porcupine"
)

// Verdict classifies the objects of a history. Only an object that was proved linearizable passes.
type Verdict struct {
	Linearizable int
	// Illegal lists the objects for which no order of the operations explains the replies.
	Illegal []string
	// Undecided lists the objects for which the search ran out of time.
	Undecided []string
}

// Check searches each object's operations for a linearization, for at most limit each. The objects that remain when
// ctx ends are undecided.
func Check(ctx context.Context, operations []Operation, limit time.Duration) Verdict {
	objects := map[string][]Operation{}
	for _, o := range operations {
		objects[o.Object] = append(objects[o.Object], o)
	}
	var v Verdict
	for _, object := range slices.Sorted(maps.Keys(objects)) {
		result := porcupine.Unknown
		if ctx.Err() == nil {
			result = porcupine.CheckOperationsTimeout(model, translate(unifyUnseen(objects[object])), limit)
		}
		switch result {
		case porcupine.Ok:
			v.Linearizable++
		case porcupine.Illegal:
			v.Illegal = append(v.Illegal, object)
		default:
			v.Undecided = append(v.Undecided, object)
		}
	}
	return v
}

// Draw writes a web page that shows one object's operations, and how far they can be linearized.
func Draw(w io.Writer, operations []Operation, object string, limit time.Duration) error {
	own := slices.DeleteFunc(slices.Clone(operations), func(o Operation) bool { return o.Object != object })
	_, info := porcupine.CheckOperationsVerbose(model, translate(own), limit)
	return porcupine.Visualize(model, info, w)
}

// unifyUnseen gives one value to all pushes whose values occur in no reply. No client could tell their orders apart, so
// the verdict stays the same, and the search need not try each order.
func unifyUnseen(operations []Operation) []Operation {
	seen := map[string]bool{}
	for _, o := range operations {
		for _, value := range o.Reply {
			seen[value] = true
		}
	}
	isUnseen := func(o Operation) bool { return o.Action.Verb == Push && !seen[strconv.FormatInt(o.Action.Value, 10)] }
	first, unified := slices.IndexFunc(operations, isUnseen), slices.Clone(operations)
	for i, o := range operations {
		if isUnseen(o) {
			unified[i].Action = operations[first].Action
		}
	}
	return unified
}

// translate converts operations for porcupine. It drops those that cannot have had an effect, and makes each write of
// unknown outcome return after all other operations. The search may then order that write anywhere after its call;
// ordered last, it is as if it never happened.
func translate(operations []Operation) []porcupine.Operation {
	var end time.Duration
	for _, o := range operations {
		end = max(end, o.Return+1)
	}
	var out []porcupine.Operation
	for _, o := range operations {
		if o.Outcome == Unknown && o.Action.Writes() {
			o.Return = end
		} else if o.Outcome != Acknowledged {
			continue
		}
		out = append(out, porcupine.Operation{ClientId: o.Client, Input: o, Call: int64(o.Call), Return: int64(o.Return)})
	}
	return out
}

var model = porcupine.Model{
	Init: func() any { return []string(nil) },
	Step: func(state, input, _ any) (bool, any) {
		o := input.(Operation)
		next, reply := o.Action.apply(state.([]string))
		return o.Outcome == Unknown || slices.Equal(reply, o.Reply), next
	},
	Equal:             func(a, b any) bool { return slices.Equal(a.([]string), b.([]string)) },
	DescribeOperation: func(input, _ any) string { return input.(Operation).String() },
	DescribeState:     func(state any) string { return fmt.Sprint(state) },
}
