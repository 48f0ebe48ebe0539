package main

import (
	"fmt"

	"valkey/testenv"
	"valkey/testenv/history"
)

// kind is a type of object that clients operate on, such as a counter, with the operations (verbs) that they draw from.
// The first verb reads the whole object.
type kind struct {
	name  string
	verbs []history.Verb
}

var kinds = []kind{
	{"register", []history.Verb{history.Get, history.Get, history.Set, history.Swap}},
	{"counter", []history.Verb{history.Get, history.Add}},
	{"list", []history.Verb{history.Range, history.Push, history.Push, history.Pop}},
	{"pair", []history.Verb{history.GetBoth, history.SetLeft, history.SetRight, history.SetBoth}},
}

const swapScript = "local old = redis.call('GET', KEYS[1]); redis.call('SET', KEYS[1], ARGV[1]); return old"

// commands returns the commands that perform an action on object. Several commands are sent as a transaction.
func commands(object string, a history.Action) [][]any {
	left, right := "{"+object+"}left", "{"+object+"}right" // The hash tag puts both keys in one slot.
	getBoth := []any{"MGET", left, right}
	setLeft := []any{"SET", left, a.Value}
	setRight := []any{"SET", right, a.Value}
	switch a.Verb {
	case history.Get:
		return [][]any{{"GET", object}}
	case history.Set:
		return [][]any{{"SET", object, a.Value}}
	case history.Swap:
		return [][]any{{"EVAL", swapScript, 1, object, a.Value}}
	case history.Add:
		return [][]any{{"INCRBY", object, a.Value}}
	case history.Push:
		return [][]any{{"RPUSH", object, a.Value}}
	case history.Pop:
		return [][]any{{"LPOP", object}}
	case history.Range:
		return [][]any{{"LRANGE", object, 0, -1}}
	case history.GetBoth:
		return [][]any{getBoth}
	case history.SetLeft:
		return [][]any{getBoth, setLeft}
	case history.SetRight:
		return [][]any{getBoth, setRight}
	case history.SetBoth:
		return [][]any{getBoth, setLeft, setRight}
	}
	panic("BUG: no command for " + a.Verb)
}

// flatten converts a reply of any client to the model's form: a flat list without OKs, with "" for a null in an array.
func flatten(reply any) []string {
	items, nested := reply.([]any)
	if !nested {
		if text := fmt.Sprint(reply); !isNull(reply) && text != "OK" {
			return []string{text}
		}
		return nil
	}
	var values []string
	for _, item := range items {
		if isNull(item) {
			item = ""
		}
		values = append(values, flatten(item)...)
	}
	return values
}

func isNull(reply any) bool {
	_, null := reply.(testenv.Null)
	return null || reply == nil
}

// keyIndex returns where a command of the workload has its first key.
func keyIndex(name string) int {
	if name == "EVAL" {
		return 3
	}
	return 1
}
