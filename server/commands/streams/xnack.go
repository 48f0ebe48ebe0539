package streams

import (
	"math"

	"valkey/frontend/command"
	"valkey/internal/integer"
	"valkey/server/engine"
	"valkey/store"
	"valkey/store/streams"
)

// XNack is Redis's command to release pending entries. They go to the consumer streams.ReleasedName with a delivery
// time of 0, so that any claim takes them. It is replicated as XCLAIM, which Valkey knows.
var XNack = engine.Command{
	Spec: command.Spec{
		Name: "xnack", Group: command.GroupStream, Since: "8.8.0",
		Complexity: "O(log N) for each entry, N being pending in the group",
		Summary:    "Releases pending entries, so that any consumer can claim them at once.",
		Arity:      -7,
		Flags:      command.Write | command.Fast,
		Keys:       []command.KeySpec{command.KeyAt(1, command.RW, command.Update)},
		Args: []command.Arg{
			command.KeyArg("key", 0), command.Str("group"),
			command.OneOf("mode", command.Token("silent", "SILENT"), command.Token("fail", "FAIL"),
				command.Token("fatal", "FATAL")),
			command.Block("ids", command.Int("numids"), command.Str("id").Many()).Tok("IDS"),
			command.Int("count").Tok("RETRYCOUNT").Opt(),
			command.Token("force", "FORCE").Opt(),
		},
	},
	Run: giveBack,
}

const (
	releasedHaveOwner engine.Caveat = "XNACK gives entries to a consumer with the empty name, whereas in Redis they " +
		"have none. A program that deletes idle consumers must spare that one, or its entries are never delivered again"
	deletedIsAcknowledged engine.Caveat = "XNACK has acknowledged an entry that was deleted from its stream. " +
		"In Redis it stays pending, and the next XAUTOCLAIM lists it as deleted"
)

// releaseOptions holds the options of XNACK.
type releaseOptions struct {
	// silent is set by SILENT, which takes the last delivery off the delivery count.
	silent bool
	// count is the new delivery count, from RETRYCOUNT or FATAL, or -1 if neither sets it.
	count int64
	// force makes an entry pending even if it was not.
	force bool
	ids   []streams.ID
}

func (o *releaseOptions) parse(c *engine.Call) (err error) {
	o.count = -1
	switch {
	case c.Is(3, "silent"):
		o.silent = true
	case c.Is(3, "fatal"):
		o.count = math.MaxInt64
	case !c.Is(3, "fail"):
		return errReleaseMode
	}
	for i := 4; i < len(c.Argv) && err == nil; i++ {
		more := i+1 < len(c.Argv)
		switch {
		case c.Is(i, "force"):
			o.force = true
		case c.Is(i, "retrycount") && more:
			i++
			if o.count, err = c.Int(i); err == nil && o.count < 0 {
				err = errReleaseCount
			}
		case c.Is(i, "ids") && more:
			err = o.parseIDs(c, i+1)
			i += 1 + len(o.ids)
		default:
			err = engine.ErrSyntax
		}
	}
	if err == nil && o.ids == nil {
		err = errNoIDs
	}
	return err
}

// parseIDs reads the count at argument i, and the IDs that follow it.
func (o *releaseOptions) parseIDs(c *engine.Call, i int) (err error) {
	n, ok := integer.Parse(c.Argv[i])
	switch {
	case !ok || n < 1:
		return errIDCount
	case n > int64(len(c.Argv)-i-1):
		return errIDsMissing
	}
	o.ids = make([]streams.ID, n)
	for k := range o.ids {
		if o.ids[k], err = exactID(c.Argv[i+1+k]); err != nil {
			return err
		}
	}
	return nil
}

func giveBack(c *engine.Call) error {
	w, err := c.Write(c.Key(1), store.Stream)
	if err != nil {
		return err
	}
	g, ok := groupAt(&w, c.Argv[2])
	if !ok {
		return errNoGroup(c.Argv[1], c.Argv[2])
	}
	var o releaseOptions
	if err := o.parse(c); err != nil {
		return err
	}
	c.NoEffect() // The command itself is not replicated; each released entry gets an XCLAIM effect.
	g = g.In(w.Edit(streams.Kind{}))
	t, released := teller{c, c.Argv[1], g}, int64(0)
	for _, id := range o.ids {
		p, pending := g.Get(id)
		exists := g.Stream().Has(id)
		if !pending && (!o.force || !exists) {
			continue
		}
		released++
		holder, created := findConsumer(c, g, []byte(streams.ReleasedName))
		if created {
			t.tellConsumer(holder.Name())
		}
		p.ID = id
		p.At = 0
		p.Count = o.deliveries(p.Count)
		t.tellClaim(nil, p, holder)
		if exists {
			holder.Deliver(p)
			c.Warn(releasedHaveOwner)
		} else {
			// The entry was deleted, so the XCLAIM effect drops it from the pending list on replicas. Do the same here, as the
			// next claim would anyway.
			g.Ack(id)
			c.Warn(deletedIsAcknowledged)
		}
	}
	w.Noted(released)
	c.Reply.Int(released)
	return nil
}

// deliveries returns an entry's delivery count after its release.
func (o *releaseOptions) deliveries(before int64) int64 {
	switch {
	case o.count >= 0:
		return o.count
	case o.silent:
		return max(before-1, 0)
	}
	return before
}
