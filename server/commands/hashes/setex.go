package hashes

import (
	"strconv"

	"valkey/configs"
	"valkey/frontend/command"
	"valkey/server/commands/args"
	"valkey/server/engine"
	"valkey/store"
	"valkey/store/block"
	"valkey/store/hashes"
)

// HSetEx sets the values of fields and, optionally, their expiry time.
var HSetEx = engine.Command{
	Spec: command.Spec{
		Name: "hsetex", Group: command.GroupHash, Since: "9.0.0",
		Complexity: "O(N) for N fields",
		Summary:    "Gives fields of a hash values and, if asked, a time to live.",
		Arity:      -6,
		Flags:      command.Write | command.DenyOOM | command.Fast,
		Keys:       []command.KeySpec{command.KeyAt(1, command.RW, command.Insert)},
		Args: []command.Arg{
			command.KeyArg("key", 0),
			command.OneOf("key-condition", command.Token("nx", "NX"), command.Token("xx", "XX")).Opt(),
			command.OneOf("fields-condition", command.Token("fnx", "FNX"), command.Token("fxx", "FXX")).Opt(),
			command.OneOf("expiration",
				command.Int("seconds").Tok("EX"),
				command.Int("milliseconds").Tok("PX"),
				command.UnixTime("unix-time-seconds").Tok("EXAT"),
				command.UnixTime("unix-time-milliseconds").Tok("PXAT"),
				command.Token("keepttl", "KEEPTTL")).Opt(),
			command.Block("fields", command.Int("numfields").Spec(0),
				command.Block("data", command.Str("field"), command.Str("value")).Many()).Tok("FIELDS"),
		},
	},
	Run: hSetEx,
}

// setOptions holds the options of HSETEX that precede FIELDS.
type setOptions struct {
	args.Expiry
	// nx and xx require the key to be missing or to exist, respectively.
	nx, xx bool
	// fnx and fxx require all named fields to be missing or to exist, respectively.
	fnx, fxx bool
}

func (o *setOptions) parse(c *engine.Call, from, to int) error {
	for i := from; i < to; i++ {
		switch {
		case c.Is(i, "nx") && !o.xx:
			o.nx = true
		case c.Is(i, "xx") && !o.nx:
			o.xx = true
		case c.Is(i, "fnx") && !o.fxx:
			o.fnx = true
		case c.Is(i, "fxx") && !o.fnx:
			o.fxx = true
		default:
			last, err := o.Take(&c.Call, i, args.AllowKeepTTL)
			if err != nil {
				return err
			}
			if i = last; i >= to {
				return engine.ErrSyntax
			}
		}
	}
	return nil
}

// fieldsMeet reports whether the FNX or FXX condition holds for the fields in pairs.
func (o *setOptions) fieldsMeet(v *view, pairs [][]byte) bool {
	if !o.fnx && !o.fxx {
		return true
	}
	for i := 0; i < len(pairs); i += 2 {
		if _, ok := v.find(pairs[i]); ok == o.fnx {
			return false
		}
	}
	return true
}

func hSetEx(c *engine.Call) error {
	var o setOptions
	at := wordFieldsAt(c, 2, 2)
	if err := o.parse(c, 2, at); err != nil {
		return err
	}
	pairs, err := fieldsBehind(c, at, 2)
	if err != nil {
		return err
	}
	k := c.Key(1)
	w, err := c.Write(k, store.Hash)
	if err != nil {
		return err
	}
	if o.nx && w.Exists() || o.xx && !w.Exists() {
		c.Reply.Int(0)
		return nil
	}
	until := int64(hashes.NoDeadline)
	if o.Timed() {
		if until, err = deadline(c, o.Time, o.Lifetime); err != nil {
			return err
		}
	}
	v := viewOf(c, w.Entry())
	if !o.fieldsMeet(&v, pairs) {
		c.Reply.Int(0)
		return nil
	}
	c.Reply.Int(1)
	if o.Timed() && c.Past(until) {
		removePast(c, &w, k, pairs)
		return nil
	}
	setTimed(c, &w, k, pairs, &o, until)
	return nil
}

// removePast handles an HSETEX whose expiry time is already in the past. It deletes the named fields, including those
// that had expired but were still stored.
func removePast(c *engine.Call, w *engine.Write, k engine.KeyName, pairs [][]byte) {
	c.Stats.ExpiredFields += uint64(len(pairs) / 2)
	if !w.Exists() { // Publish the events of a hash that was created and deleted at once.
		w.Event(configs.NotifyNew, "new")
		tellPast(w)
		w.Event(configs.NotifyGeneric, "del")
		return
	}
	gone := append(make([][]byte, 0, len(pairs)/2+2), wordHDel, k.Name)
	for i := 0; i < len(pairs); i += 2 {
		if _, ok := hashes.Of(w.Entry().Value()).Find(pairs[i], new(block.Digits)); ok {
			hashes.Delete(w.Edit(hashes.Kind{}), pairs[i])
			gone = append(gone, pairs[i])
		}
	}
	n := len(gone) - 2
	if n == 0 {
		tellPast(w)
		return
	}
	w.Event(notifyHash, "hset")
	w.Event(notifyHash, "hexpire")
	w.DoneMany(n, notifyHash, "hexpired")
	c.Effect(gone...)
}

// tellPast publishes the events for fields that were set and expired at once, without changing the hash.
func tellPast(w *engine.Write) {
	w.Event(notifyHash, "hset")
	w.Event(notifyHash, "hexpire")
	w.Event(notifyHash, "hexpired")
}

// setTimed sets the fields in pairs with the expiry time until. With KEEPTTL, live fields keep their expiry times.
func setTimed(c *engine.Call, w *engine.Write, k engine.KeyName, pairs [][]byte, o *setOptions, until int64) {
	ch := change{w: w}
	keep := o.Lifetime == args.KeepTTL
	// expired becomes an HDEL of the fields that have expired here. A replica may still have them, and would keep their
	// old TTL.
	expired := [][]byte{wordHDel, k.Name}
	for i := 0; i < len(pairs); i += 2 {
		at := until
		if keep && w.Exists() {
			v := viewOf(c, w.Entry())
			switch old, ok := v.hash.Find(pairs[i], &v.digits); {
			case ok && v.past(old.Deadline):
				expired = append(expired, pairs[i])
			case ok:
				at = old.Deadline
			}
		}
		ch.set(c, pairs[i], pairs[i+1], at)
	}
	ch.done(c, len(pairs)/2, "hset")
	if o.Timed() {
		w.Event(notifyHash, "hexpire")
	}
	if !c.WantsEffects() {
		return
	}
	if len(expired) > 2 {
		c.Effect(expired...)
	}
	effect := append(make([][]byte, 0, len(pairs)+6), wordHSetEx, k.Name)
	switch {
	case keep:
		effect = append(effect, wordKeepTTL)
	case o.Timed():
		effect = append(effect, wordPXAt, strconv.AppendInt(nil, until, 10))
	}
	effect = append(effect, wordFields, strconv.AppendInt(nil, int64(len(pairs)/2), 10))
	c.Effect(append(effect, pairs...)...)
}

var wordKeepTTL = []byte("KEEPTTL")
