package hashes

import (
	"math"
	"slices"
	"strconv"

	"valkey/frontend/command"
	"valkey/frontend/session"
	"valkey/internal/integer"
	"valkey/server/commands/args"
	"valkey/server/engine"
	"valkey/store/hashes"
)

// Commands about deadlines name their fields behind the word FIELDS and a count.
var fieldsArg = command.Block("fields", command.Int("numfields").Spec(0), command.Str("field").Many()).Tok("FIELDS")

// wordFieldsAt finds the word FIELDS, from an argument on; 0 is none. A field is so many arguments.
func wordFieldsAt(c *engine.Call, from, width int) int {
	for i := from; i < len(c.Argv)-1; i++ {
		if c.Is(i, "fields") {
			return i + optionsFirst(c, i, width)
		}
	}
	return 0
}

// optionsFirst moves the options that follow the fields before the word FIELDS at argument i, and returns how many
// words those are. Redis 8.4 takes them there, and passes them on so; a client gets Valkey's error.
func optionsFirst(c *engine.Call, i, width int) (moved int) {
	if !c.Client.Replays {
		return 0
	}
	n, ok := integer.Parse(c.Argv[i+1])
	if !ok || n <= 0 || n > math.MaxInt32 || i+2+int(n)*width >= len(c.Argv) {
		return 0
	}
	end := i + 2 + int(n)*width
	copy(c.Argv[i:], slices.Concat(c.Argv[end:], c.Argv[i:end]))
	return len(c.Argv) - end
}

// fieldsBehind returns the arguments behind the word FIELDS, which stands at argument i, and the count, which must be
// that of the fields; a field is so many arguments. i is 0 where the word is missing.
func fieldsBehind(c *engine.Call, i, width int) ([][]byte, error) {
	if i == 0 {
		return nil, errFieldCount
	}
	n, err := c.Int(i + 1)
	if err != nil {
		return nil, err
	}
	list := c.Argv[i+2:]
	if n <= 0 || n > math.MaxInt32 || int(n)*width != len(list) {
		return nil, errFieldCount
	}
	return list, nil
}

// fieldsAt2 is fieldsBehind for commands whose word FIELDS has its place.
func fieldsAt2(c *engine.Call) ([][]byte, error) {
	if !c.Is(2, "fields") {
		return nil, session.ErrSyntax
	}
	return fieldsBehind(c, 2, 1)
}

// deadline reads a time of a kind, as the commands on keys do, but a field may be given the time 0.
func deadline(c *engine.Call, text []byte, l args.Lifetime) (int64, error) {
	n, ok := integer.Parse(text)
	if !ok {
		return 0, session.ErrNotInteger
	}
	if l == args.InSeconds || l == args.AtSeconds {
		if n < 0 || n > math.MaxInt64/1000 {
			return 0, args.ErrExpireTime(&c.Call)
		}
		n *= 1000
	}
	base := int64(0)
	if l == args.InSeconds || l == args.InMillis {
		base = c.Wall().Ms()
	}
	if n < 0 || n > math.MaxInt64-base {
		return 0, args.ErrExpireTime(&c.Call)
	}
	return n + base, nil
}

// fate is what a command does to the deadlines of the fields that it names.
type fate struct {
	at      int64    // the new deadline, or hashes.NoDeadline
	past    bool     // it is over already: the fields go
	count   int      // of the fields that it has changed
	changed [][]byte // their names, if effects are wanted
}

// apply does it to a field that is there.
func (f *fate) apply(c *engine.Call, w *engine.Write, name []byte) {
	ed := w.Edit(hashes.Kind{})
	if f.past {
		hashes.Delete(ed, name)
	} else {
		hashes.Expire(ed, name, f.at)
	}
	f.count++
	if c.WantsEffects() {
		f.changed = append(f.changed, name)
	}
}

// done ends the change, with the event of a new deadline or of one taken away, and records it: only the fields that
// it changed, as one that has expired here may still be there elsewhere.
func (f *fate) done(c *engine.Call, w *engine.Write, k engine.KeyName) {
	if f.count == 0 {
		return
	}
	event := "hexpire"
	switch {
	case f.past:
		event = "hexpired"
		c.Stats.ExpiredFields += uint64(f.count)
	case f.at == hashes.NoDeadline:
		event = "hpersist"
	}
	w.DoneMany(f.count, notifyHash, event)
	if c.WantsEffects() {
		c.Effect(f.effect(k.Name)...)
	}
}

func (f *fate) effect(key []byte) [][]byte {
	effect, count := make([][]byte, 0, f.count+5), strconv.AppendInt(nil, int64(f.count), 10)
	switch {
	case f.past:
		effect = append(effect, wordHDel, key)
	case f.at == hashes.NoDeadline:
		effect = append(effect, wordHPersist, key, wordFields, count)
	default:
		effect = append(effect, wordHPExpireAt, key, strconv.AppendInt(nil, f.at, 10), wordFields, count)
	}
	return append(effect, f.changed...)
}
