package streams

import (
	"valkey/configs"
	"valkey/frontend/command"
	"valkey/frontend/resp"
	"valkey/internal/integer"
	"valkey/server/engine"
	"valkey/store"
	"valkey/store/streams"
)

// XClaim transfers pending entries to another consumer.
var XClaim = engine.Command{
	Spec: command.Spec{
		Name: "xclaim", Group: command.GroupStream, Since: "5.0.0",
		Complexity: "O(log N) for each entry, N being pending in the group",
		Summary:    "Transfers pending entries to another consumer.",
		Arity:      -6,
		Flags:      command.Write | command.Fast,
		Keys:       []command.KeySpec{command.KeyAt(1, command.RW, command.Update)},
		Args: []command.Arg{
			command.KeyArg("key", 0), command.Str("group"), command.Str("consumer"), command.Str("min-idle-time"),
			command.Str("id").Many(),
			command.Int("ms").Tok("IDLE").Opt(),
			command.UnixTime("unix-time-milliseconds").Tok("TIME").Opt(),
			command.Int("count").Tok("RETRYCOUNT").Opt(),
			command.Token("force", "FORCE").Opt(),
			command.Token("justid", "JUSTID").Opt(),
			command.Str("lastid").Tok("LASTID").Opt(),
		},
		Tips: []string{"nondeterministic_output"},
	},
	Run: claim,
}

// claimOptions holds the options of XCLAIM.
type claimOptions struct {
	// idle is how many milliseconds must have passed since an entry's last delivery.
	idle int64
	// at is the delivery time that the claimed entries get, in Unix milliseconds.
	at int64
	// retry is the delivery count that the claimed entries get, or -1 without RETRYCOUNT.
	retry  int64
	force  bool
	justID bool
	last   streams.ID
	ids    []streams.ID
}

func (o *claimOptions) parse(c *engine.Call) (err error) {
	var ok bool
	if o.idle, ok = integer.Parse(c.Argv[4]); !ok {
		return errClaimIdle
	}
	i := 5
	for ; i < len(c.Argv); i++ {
		id, err := exactID(c.Argv[i])
		if err != nil {
			break // The first argument that is not an ID starts the options.
		}
		o.ids = append(o.ids, id)
	}
	o.at, o.retry = -1, -1
	for ; i < len(c.Argv) && err == nil; i++ {
		more := i+1 < len(c.Argv)
		switch {
		case c.Is(i, "force"):
			o.force = true
		case c.Is(i, "justid"):
			o.justID = true
		case c.Is(i, "idle") && more:
			i++
			o.at, err = option(c, i, errIdleOption)
			o.at = c.Wall().Ms() - o.at
		case c.Is(i, "time") && more:
			i++
			o.at, err = option(c, i, errTimeOption)
		case c.Is(i, "retrycount") && more:
			i++
			o.retry, err = option(c, i, errRetryOption)
		case c.Is(i, "lastid") && more:
			i++
			o.last, err = exactID(c.Argv[i])
		default:
			err = errClaimOption(c.Argv[i])
		}
	}
	if o.at < 0 || o.at > c.Wall().Ms() {
		o.at = c.Wall().Ms() // A time in the future is no error, since a client's clock may be ahead.
	}
	return err
}

func option(c *engine.Call, i int, otherwise resp.Error) (int64, error) {
	n, ok := integer.Parse(c.Argv[i])
	if !ok {
		return 0, otherwise
	}
	return n, nil
}

func claim(c *engine.Call) error {
	w, err := c.ReadWrite(c.Key(1), store.Stream)
	if err != nil {
		return err
	}
	g, ok := groupAt(&w, c.Argv[2])
	if !ok {
		return errNoGroup(c.Argv[1], c.Argv[2])
	}
	var room [usualIDs]streams.ID
	o := claimOptions{ids: room[:0]}
	if err := o.parse(c); err != nil {
		return err
	}
	c.NoEffect() // The command itself is not replicated; each claimed entry gets an XCLAIM effect.
	g = g.In(w.Edit(streams.Kind{}))
	entries := g.Stream().Finder()
	t := teller{c, c.Argv[1], g}
	tellLast := o.last.Compare(g.LastID()) > 0
	if tellLast {
		g.SetID(o.last, g.Read())
	}
	consumer, created := findConsumer(c, g, c.Argv[3])
	changes := int64(0)
	mark := c.Reply.Later()
	n := 0
	if created {
		changes++
	}
	for i, id := range o.ids {
		p, found := g.Get(id)
		switch {
		case !entries.Find(id):
			if found {
				t.tellClaim(c.Argv[5+i], p, g.Owner(p))
				g.Ack(id)
				tellLast = false // The XCLAIM effect already carries LASTID.
				changes++
			}
			continue
		case !found && !o.force, found && o.idle > 0 && c.Wall().Ms()-p.At < o.idle:
			continue
		case !found:
			p = streams.Pending{ID: id, Count: 1}
		}
		p.At = o.at
		if o.retry >= 0 {
			p.Count = o.retry
		} else if !o.justID {
			p.CountDelivery()
		}
		claimed(c, &entries, p, consumer, o.justID)
		t.tellClaim(c.Argv[5+i], p, consumer)
		tellLast = false
		changes++
		n++
	}
	if created {
		t.tellUnclaimed(consumer)
	}
	if tellLast {
		t.tellLastID()
		changes++
	}
	c.Reply.EndArray(mark, n)
	w.Noted(changes)
	if created {
		w.Event(configs.NotifyStream, "xgroup-createconsumer")
	}
	return nil
}

// claimed makes p pending for consumer, and writes the entry to the reply. found must be positioned at that entry.
func claimed(c *engine.Call, found *streams.Finder, p streams.Pending, consumer streams.Consumer, justID bool) {
	consumer.Deliver(p)
	consumer.SetActive(c.Wall().Ms())
	if justID {
		writeID(c.Reply, p.ID)
	} else {
		writeEntry(c.Reply, &found.Range)
	}
}
