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

// fieldsArg declares the arguments FIELDS numfields field…, with which the commands on field expiry name their fields.
var fieldsArg = command.Block("fields", command.Int("numfields").Spec(0), command.Str("field").Many()).Tok("FIELDS")

// wordFieldsAt returns the index of the word FIELDS, searching from argument from, or 0 if it is missing. width is the
// number of arguments per field.
func wordFieldsAt(c *engine.Call, from, width int) int {
	for i := from; i < len(c.Argv)-1; i++ {
		if c.Is(i, "fields") {
			return i + optionsFirst(c, i, width)
		}
	}
	return 0
}

// optionsFirst moves any options that follow the field list in front of the word FIELDS at argument i, and returns how
// many arguments it moved. Redis 8.4 accepts and replicates options in that position, so this applies only to replayed
// commands; a client gets Valkey's error.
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

// fieldsBehind returns the arguments after the word FIELDS at argument i and its count, and checks that the count
// matches. width is the number of arguments per field. An i of 0 means that FIELDS is missing, which is an error.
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

// fieldsAt2 is fieldsBehind for commands in which FIELDS must be argument 2.
func fieldsAt2(c *engine.Call) ([][]byte, error) {
	if !c.Is(2, "fields") {
		return nil, session.ErrSyntax
	}
	return fieldsBehind(c, 2, 1)
}

// deadline converts text, the number of the expiry option l, to Unix milliseconds. Unlike args.Deadline, it accepts 0.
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

// fate is the change that a command makes to the expiry times of the fields that it names.
type fate struct {
	// at is the new expiry time in Unix milliseconds, or hashes.NoDeadline to remove the TTL.
	at int64
	// past is set if at has already passed, so that the fields are deleted.
	past bool
	// count is the number of fields changed so far.
	count int
	// changed holds the names of the changed fields. It is filled only if the command is to be propagated.
	changed [][]byte
}

// apply makes the change to the existing field name.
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

// done ends the write, publishes the matching keyspace event, and records the command to propagate. That command names
// only the changed fields, because a field skipped here as expired may still be live on a replica.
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
