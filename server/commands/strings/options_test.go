package strings

import (
	"bytes"
	"testing"

	"valkey/configs"
	"valkey/frontend/command"
	"valkey/frontend/resp"
	"valkey/frontend/session"
	"valkey/server/commands/args"
	"valkey/server/engine"
	"valkey/store"
)

// FuzzOptions checks the option parser of SET, GETEX and MSETEX: any accepted input has at most one condition and one
// expiry option, and yields a valid expiry time.
func FuzzOptions(f *testing.F) {
	for _, seed := range []string{
		"EX 10 NX", "px 5 get xx", "IFEQ a GET", "KEEPTTL", "exat 1 exat 2", "NX NX", "persist",
		"IFEQ",
	} {
		f.Add([]byte(seed), byte(3))
	}
	f.Fuzz(func(t *testing.T, words []byte, kinds byte) {
		decl := &command.Decl{FullName: "set"}
		argv := append([][]byte{[]byte("set"), []byte("k"), []byte("v")}, bytes.Fields(words)...)
		c := &engine.Call{Config: configs.New(), Call: session.Call{
			Front: &session.Front{}, Client: &session.Client{}, Cmd: decl, Argv: argv, Reply: &resp.Writer{},
		}}
		var o options
		if err := o.parse(c, 3, takes(kinds&7)); err != nil {
			return
		}
		if (o.condition == ifEqual) != (o.operand != nil) {
			t.Fatalf("%q: condition %d with %q", words, o.condition, o.operand)
		}
		if o.Timed() != (o.Lifetime >= args.InSeconds && o.Lifetime <= args.AtMillis) {
			t.Fatalf("%q: lifetime %d with %q", words, o.Lifetime, o.Time)
		}
		at, err := o.Deadline(&c.Call)
		if err == nil && o.Timed() != (at > 0) {
			t.Fatalf("%q: deadline %d", words, at)
		}
		if err == nil && (o.Lifetime == args.KeepTTL) != (at == store.KeepTTL) {
			t.Fatalf("%q: lifetime %d gives %d", words, o.Lifetime, at)
		}
	})
}
