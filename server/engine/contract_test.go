//go:build invariants

package engine_test

import (
	"fmt"
	"strings"
	"testing"

	"valkey/configs"
	"valkey/frontend/command"
	"valkey/server/engine"
	"valkey/server/engine/enginetest"
	"valkey/store"
)

// breaches lists handlers that each break one clause of the handler contract, and some that break none.
var breaches = []struct {
	name  string
	flags command.Flag
	key   command.KeyFlag
	run   func(c *engine.Call)
	// want is a text that the panic must contain; empty if no panic is expected.
	want string
}{
	{"all is well", command.Write, command.RW, func(c *engine.Call) {
		w := open(c)
		w.SetInt(1)
		w.Done(configs.NotifyString, "set")
		c.Reply.OK()
	}, ""},
	{"a change without its end", command.Write, command.RW, func(c *engine.Call) {
		w := open(c)
		w.SetInt(1)
		c.Reply.OK()
	}, "has not ended 1 changes"},
	{"the second of two changes without its end", command.Write, command.RW, func(c *engine.Call) {
		w := open(c)
		w.SetInt(1)
		w.Done(configs.NotifyString, "set")
		w.SetExpire(1 << 60)
		c.Reply.OK()
	}, "has not ended 1 changes"},
	{"an end without a change", command.Write, command.RW, func(c *engine.Call) {
		w := open(c)
		w.Done(configs.NotifyString, "set")
	}, "ends a change"},
	{"an end twice", command.Write, command.RW, func(c *engine.Call) {
		w := open(c)
		w.SetInt(1)
		w.Done(configs.NotifyString, "set")
		w.Done(configs.NotifyString, "set")
	}, "ends a change"},
	{"a raw write", command.Write, command.RW, func(c *engine.Call) {
		c.DB.SetInt(c.Argv[1], c.Store.Hash(c.Argv[1]), 1, store.NoExpire)
		c.Reply.OK()
	}, "without a Write"},
	{"a raw write, hidden by one through a handle", command.Write, command.RW, func(c *engine.Call) {
		c.DB.SetInt(c.Argv[1], c.Store.Hash(c.Argv[1]), 1, store.NoExpire)
		open(c)
	}, "without a Write"},
	{"a read-only command that writes", command.Readonly, command.RW, func(c *engine.Call) {
		w := open(c)
		w.SetInt(1)
		w.Done(configs.NotifyString, "set")
		c.Reply.OK()
	}, "declared read-only and changed"},
	{"a key declared as read that is written", command.Write, command.RO, func(c *engine.Call) {
		w := open(c)
		w.SetInt(1)
		w.Done(configs.NotifyString, "set")
		c.Reply.OK()
	}, "which it declares as read-only"},
	{"a key that is not declared", command.Readonly, command.RO, func(c *engine.Call) {
		c.Read(c.KeyOf([]byte("other")))
		c.Reply.OK()
	}, "which it does not declare"},
	{"a dynamic key", command.Readonly | command.DynamicKeys, command.RO, func(c *engine.Call) {
		c.Read(c.DynamicKey([]byte("other")))
		c.Reply.OK()
	}, ""},
	{"a dynamic key by the handle for others", command.Readonly | command.DynamicKeys, command.RO, func(c *engine.Call) {
		c.Read(c.KeyOf([]byte("other")))
		c.Reply.OK()
	}, "which it does not declare"},
	{"a dynamic key of a command that declares none", command.Readonly, command.RO, func(c *engine.Call) {
		c.Read(c.DynamicKey([]byte("other")))
		c.Reply.OK()
	}, "declares none"},
	{"no reply", command.Readonly, command.RO, func(*engine.Call) {}, "wrote 0 replies"},
	{"two replies", command.Readonly, command.RO, func(c *engine.Call) {
		c.Reply.OK()
		c.Reply.Int(1)
	}, "wrote 2 replies"},
	{"half a reply", command.Readonly, command.RO, func(c *engine.Call) { c.Reply.Array(2) }, "whole: false"},
}

func open(c *engine.Call) engine.Write { return c.WriteAny(c.Key(1)) }

// TestHandlersAreHeldToTheirContract checks that the engine panics for each command handler in breaches that violates
// the handler contract, and for no other.
func TestHandlersAreHeldToTheirContract(t *testing.T) {
	for _, tt := range breaches {
		t.Run(tt.name, func(t *testing.T) {
			s := enginetest.New(t, []engine.Command{{
				Spec: command.Spec{
					Name: "try", Group: command.GroupGeneric, Since: "1.0.0", Complexity: "O(1)", Summary: "Tries.",
					Arity: 2, Flags: tt.flags,
					Keys: []command.KeySpec{command.KeyAt(1, tt.key, 0)},
					Args: []command.Arg{command.KeyArg("key", 0)},
				},
				Run: func(c *engine.Call) error {
					tt.run(c)
					return nil
				},
			}})
			got := said(func() { s.Do("try", "k") })
			if tt.want == "" && got != "" || !strings.Contains(got, tt.want) {
				t.Errorf("panics with %q, want %q", got, tt.want)
			}
		})
	}
}

// said runs do and returns the text of its panic, or "" if there is none.
func said(do func()) (text string) {
	defer func() {
		if r := recover(); r != nil {
			text = fmt.Sprint(r)
		}
	}()
	do()
	return ""
}
