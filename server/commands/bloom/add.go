package bloom

import (
	"valkey/configs"
	"valkey/frontend/command"
	"valkey/frontend/session"
	"valkey/server/engine"
	"valkey/store"
	"valkey/store/bloom"
)

const perItem = "O(F) per item, for F filters"

// Add is BF.ADD.
var Add = engine.Command{
	Spec: command.Spec{
		Name: "bf.add", Since: since, Complexity: perItem,
		Summary: "Adds an item to the Bloom filter at a key, which is created if missing.",
		Arity:   3, Flags: writes, Keys: writtenKey,
		Args: []command.Arg{keyArg, command.Str("value")},
	},
	Run: add,
}

// MAdd is BF.MADD.
var MAdd = engine.Command{
	Spec: command.Spec{
		Name: "bf.madd", Since: since, Complexity: perItem,
		Summary: "Adds items to the Bloom filter at a key, which is created if missing.",
		Arity:   -3, Flags: writes, Keys: writtenKey,
		Args: []command.Arg{keyArg, command.Str("value").Many()},
	},
	Run: func(c *engine.Call) error { return insert(c, &insertOptions{options: defaultOptions(c), items: 2}) },
}

// Insert is BF.INSERT, which adds items and takes options for the case that it creates the key.
var Insert = engine.Command{
	Spec: command.Spec{
		Name: "bf.insert", Since: since, Complexity: perItem,
		Summary: "Adds items to the Bloom filter at a key, which is created with the given properties if missing.",
		Arity:   -2, Flags: writes, Keys: writtenKey,
		Args: []command.Arg{
			keyArg,
			command.Int("capacity").Tok("CAPACITY").Opt(),
			command.Dbl("fp_error").Tok("ERROR").Opt(),
			command.Int("expansion").Tok("EXPANSION").Opt(),
			command.Str("seed").Tok("SEED").Opt(),
			command.Dbl("tightening").Tok("TIGHTENING").Opt(),
			command.Int("validatescaleto").Tok("VALIDATESCALETO").Opt(),
			command.Token("nocreate", "NOCREATE").Opt(),
			command.Token("nonscaling", "NONSCALING").Opt(),
			command.Str("value").Tok("ITEMS").Many().Opt(),
		},
	},
	Run: func(c *engine.Call) error {
		var o insertOptions
		if err := o.parse(c); err != nil {
			return err
		}
		if err := o.checkGoal(c.Config.BfBloomMemoryUsageLimit); err != nil {
			return err
		}
		return insert(c, &o)
	},
}

// Reserve is BF.RESERVE.
var Reserve = engine.Command{
	Spec: command.Spec{
		Name: "bf.reserve", Since: since, Complexity: "O(1)",
		Summary: "Creates an empty Bloom filter for a false positive rate and a capacity.",
		Arity:   -4, Flags: writes, Keys: writtenKey,
		Args: []command.Arg{
			keyArg, command.Dbl("error_rate"), command.Int("capacity"),
			command.OneOf("scaling",
				command.Int("expansion").Tok("EXPANSION"), command.Token("nonscaling", "NONSCALING")).Opt(),
		},
	},
	Run: reserve,
}

func add(c *engine.Call) error {
	w, err := c.Write(c.Key(1), store.Bloom)
	if err != nil {
		return err
	}
	var a adding
	if !w.Exists() {
		if err := a.create(c, &w, defaultOptions(c)); err != nil {
			return err
		}
	}
	added, err := a.add(c, &w, c.Argv[2])
	if err != nil {
		return err // Nothing has changed: the key existed, since a new filter always has capacity for its first item.
	}
	a.end(c, &w, 2, len(c.Argv))
	c.Reply.Int(added)
	return nil
}

// insert adds the items of BF.MADD or BF.INSERT, and replies with an array of one result per item. The array ends
// early, with an error, at the first item that cannot be added.
func insert(c *engine.Call, o *insertOptions) error {
	w, err := c.Write(c.Key(1), store.Bloom)
	if err != nil {
		return err
	}
	var a adding
	if !w.Exists() {
		if o.noCreate {
			return errNotFound
		}
		if err := a.create(c, &w, o.options); err != nil {
			return err
		}
	}
	mark := c.Reply.Later()
	replies := 0
	end := o.items
	for ; end < len(c.Argv); end++ {
		replies++
		added, err := a.add(c, &w, c.Argv[end])
		if err != nil {
			c.Reply.Error(err.Error())
			c.Stats.CountError(err.Error())
			break
		}
		c.Reply.Int(added)
	}
	c.Reply.EndArray(mark, replies)
	a.end(c, &w, o.items, end)
	return nil
}

func reserve(c *engine.Call) (err error) {
	if len(c.Argv) > 6 {
		return session.ErrArity(c.Cmd)
	}
	o := defaultOptions(c)
	if o.Rate, err = parseRate(c.Argv[2], errRate, errRateRange); err != nil {
		return err
	}
	if o.capacity, err = parseCapacity(c.Argv[3]); err != nil {
		return err
	}
	switch {
	case len(c.Argv) == 4:
	case len(c.Argv) == 5 && c.Is(4, "nonscaling"):
		o.Expansion = 0
	case len(c.Argv) == 6 && c.Is(4, "expansion"):
		if o.Expansion, err = parseExpansion(c.Argv[5]); err != nil {
			return err
		}
	default:
		return errOption
	}
	w, err := c.Write(c.Key(1), store.Bloom)
	if err != nil {
		return err
	}
	if w.Exists() {
		return errExists
	}
	var a adding
	if err := a.create(c, &w, o); err != nil {
		return err
	}
	a.end(c, &w, len(c.Argv), len(c.Argv))
	c.Reply.OK()
	return nil
}

// adding tracks what one command has done to a Bloom value, so that end can replicate and announce it.
type adding struct {
	// created holds the options with which the command created the value, or nil if the key existed.
	created *options
	added   int
}

func (a *adding) create(c *engine.Call, w *engine.Write, o options) error {
	first := bloom.ShapeOf(o.capacity, o.Rate)
	if err := afford(c, bloom.Size(1, first.Bytes), first.Bytes); err != nil {
		return err
	}
	o.drawSeed(c)
	bloom.Create(w.Edit(bloom.Kind{}), o.Settings, first)
	a.created = &o
	return nil
}

// add returns 1 for an item that is new, else 0.
func (a *adding) add(c *engine.Call, w *engine.Write, item []byte) (int64, error) {
	b := bloom.At(w.Entry().Value())
	it := b.Hash(item)
	if b.Has(it) {
		return 0, nil
	}
	if b.Full() {
		next, err := b.Next()
		if err != nil {
			return 0, growthError(err)
		}
		if err := afford(c, b.SizeWith(next), next.Bytes); err != nil {
			return 0, err
		}
		bloom.Grow(w.Edit(bloom.Kind{}), next)
	}
	bloom.Insert(w.Edit(bloom.Kind{}), it)
	a.added++
	return 1, nil
}

// end finishes the write: it replicates the command and sends keyspace events. The items processed are c.Argv[from:to].
// A refused item and those after it are not replicated, since a replica applies no limit and would add them.
func (a *adding) end(c *engine.Call, w *engine.Write, from, to int) {
	switch {
	case a.created != nil:
		a.created.replicate(c, c.Argv[from:to])
	case a.added > 0 && to < len(c.Argv):
		c.Effect(c.Argv[:to]...)
	}
	switch {
	case a.added > 0:
		w.DoneMany(a.added, configs.NotifyGeneric, "bloom.add")
		if a.created != nil {
			w.Event(configs.NotifyGeneric, "bloom.reserve")
		}
	case a.created != nil:
		w.Done(configs.NotifyGeneric, "bloom.reserve")
	}
}

// afford checks that a value may grow by more bytes, to a total of size. The configured memory limit applies only to
// clients: what a primary or the append-only file has accepted must be applied, or the data would diverge.
func afford(c *engine.Call, size, more int64) error {
	if size > c.Config.BfBloomMemoryUsageLimit && !c.Replayed() {
		return errSize
	}
	return c.Afford(more)
}
