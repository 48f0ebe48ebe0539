package streams

import (
	"cmp"
	"math"

	"valkey/configs"
	"valkey/frontend/command"
	"valkey/frontend/resp"
	"valkey/internal/integer"
	"valkey/server/engine"
	"valkey/store"
	"valkey/store/streams"
)

// XAutoClaim transfers entries that have been pending for too long to another consumer.
var XAutoClaim = engine.Command{
	Spec: command.Spec{
		Name: "xautoclaim", Group: command.GroupStream, Since: "6.2.0",
		Complexity: "O(1) with a small COUNT",
		Summary:    "Transfers entries that have been pending for long to another consumer.",
		Arity:      -6,
		Flags:      command.Write | command.Fast,
		Keys:       []command.KeySpec{command.KeyAt(1, command.RW, command.Delete)},
		Args: []command.Arg{
			command.KeyArg("key", 0), command.Str("group"), command.Str("consumer"), command.Str("min-idle-time"),
			command.Str("start"), command.Int("count").Tok("COUNT").Opt(), command.Token("justid", "JUSTID").Opt(),
		},
		Tips: []string{"nondeterministic_output"},
		History: []command.Change{{Version: "7.0.0", Text: "Returns the deleted entries that are no longer pending as a " +
			"third element."}},
	},
	Run: autoClaim,
}

const (
	autoClaimCount = 100 // the default of COUNT
	// autoClaimLooks limits a call to examining COUNT times this many pending entries.
	autoClaimLooks = 10
	autoClaimMax   = math.MaxInt64 / 16
)

// autoClaimOptions holds the options of XAUTOCLAIM.
type autoClaimOptions struct {
	idle   int64
	from   streams.ID
	count  int64
	justID bool
}

func (o *autoClaimOptions) parse(c *engine.Call) (err error) {
	var ok bool
	if o.idle, ok = integer.Parse(c.Argv[4]); !ok {
		return errAutoClaimIdle
	}
	if o.from, err = startID(c.Argv[5]); err != nil {
		return err
	}
	o.count = autoClaimCount
	for i := 6; i < len(c.Argv); i++ {
		switch {
		case c.Is(i, "count") && i+1 < len(c.Argv):
			i++
			if o.count, ok = integer.Parse(c.Argv[i]); !ok || o.count < 1 || o.count > autoClaimMax {
				return errClaimCount
			}
		case c.Is(i, "justid"):
			o.justID = true
		default:
			return engine.ErrSyntax
		}
	}
	return nil
}

func autoClaim(c *engine.Call) error {
	var o autoClaimOptions
	// Look the key up first, so that it counts as a hit or a miss even if the options are invalid.
	w, wrongType := c.ReadWrite(c.Key(1), store.Stream)
	if err := cmp.Or(o.parse(c), wrongType); err != nil {
		return err
	}
	g, ok := groupAt(&w, c.Argv[2])
	if !ok {
		return errNoGroup(c.Argv[1], c.Argv[2])
	}
	c.NoEffect() // The command itself is not replicated; each claimed entry gets an XCLAIM effect.
	g = g.In(w.Edit(streams.Kind{}))
	consumer, created := findConsumer(c, g, c.Argv[3])
	t := teller{c, c.Argv[1], g}
	changes := o.claim(&t, consumer)
	if created {
		t.tellUnclaimed(consumer)
		changes++
	}
	w.Noted(changes)
	if created {
		w.Event(configs.NotifyStream, "xgroup-createconsumer")
	}
	return nil
}

// claim transfers the entries and writes the reply: the cursor for the next call, the claimed entries, and the IDs that
// were dropped from the pending list because their entries had been deleted.
func (o *autoClaimOptions) claim(t *teller, consumer streams.Consumer) (changes int64) {
	c, entries := t.c, t.g.Stream().Finder()
	c.Reply.Array(3)
	mark, n := c.Reply.Later(), 0
	var gone []streams.ID
	p, more := t.g.From(o.from)
	for looks := int64(0); more && changes < o.count && looks/autoClaimLooks < o.count; looks++ {
		switch {
		case !entries.Find(p.ID):
			t.tellClaim(nil, p, t.g.Owner(p))
			t.g.Ack(p.ID)
			gone = append(gone, p.ID)
			changes++
		case o.idle <= 0 || c.Wall().Ms()-p.At >= o.idle:
			p.At = c.Wall().Ms()
			if !o.justID {
				p.CountDelivery()
			}
			claimed(c, &entries, p, consumer, o.justID)
			t.tellClaim(nil, p, consumer)
			changes++
			n++
		}
		var next streams.ID
		if next, more = p.ID.Next(); more {
			p, more = t.g.From(next)
		}
	}
	c.Reply.EndArray(mark, n)
	if !more {
		p.ID = streams.ID{}
	}
	id := resp.Writer{}
	writeID(&id, p.ID)
	c.Reply.Insert(mark, id.Buf)
	c.Reply.Array(len(gone))
	for _, id := range gone {
		writeID(c.Reply, id)
	}
	return changes
}
