package streams

import (
	"math"

	"valkey/configs"
	"valkey/frontend/command"
	"valkey/frontend/session"
	"valkey/server/engine"
	"valkey/store"
	"valkey/store/streams"
)

// XAdd adds an entry, and can trim the stream in the same go.
var XAdd = engine.Command{
	Spec: command.Spec{
		Name: "xadd", Group: command.GroupStream, Since: "5.0.0",
		Complexity: "O(1), and O(N) for N entries that are trimmed",
		Summary:    "Adds an entry to a stream, which is created if it does not exist.",
		Arity:      -5,
		Flags:      command.Write | command.DenyOOM | command.Fast,
		Keys: []command.KeySpec{command.KeyAt(1, command.RW, command.Update).
			Note("UPDATE rather than INSERT, as the command can also trim.")},
		Args: []command.Arg{
			command.KeyArg("key", 0),
			command.Token("nomkstream", "NOMKSTREAM").Opt().From("6.2.0"),
			referencesArg, producerArg, trimArg.Opt(),
			command.OneOf("id-selector", command.Token("auto-id", "*"), command.Str("id")),
			command.Block("data", command.Str("field"), command.Str("value")).Many(),
		},
		Tips: []string{"nondeterministic_output"},
		History: []command.Change{
			{Version: "6.2.0", Text: "Takes the options `NOMKSTREAM`, `MINID` and `LIMIT`."},
			{Version: "7.0.0", Text: "Takes IDs of the form `<ms>-*`."},
		},
	},
	Run: add,
}

func add(c *engine.Call) error {
	var o options
	at, err := o.parse(c, true)
	if err != nil {
		return err
	}
	pairs := c.Argv[min(at+1, len(c.Argv)):]
	switch {
	case len(pairs) < 2 || len(pairs)%2 != 0:
		return session.ErrArity(c.Cmd)
	case o.given == wholeID && o.id == streams.ID{}:
		return errZeroID
	}
	w, err := c.Write(c.Key(1), store.Stream)
	if err != nil {
		return err
	}
	var last streams.ID
	switch {
	case w.Exists():
		last = streams.Of(w.Entry().Value()).LastID()
	case o.noCreate:
		c.Reply.Null()
		return nil
	}
	if id, repeated := o.recall(c, &w, pairs); repeated {
		writeID(c.Reply, id)
		return nil
	}
	id, err := o.next(last, c.Wall().Ms())
	if err != nil {
		return err
	}
	if streams.Size(pairs) > streams.EntryMax {
		return errTooLarge
	}
	s := streams.Open(w.Edit(streams.Kind{}))
	s.Add(id, pairs)
	if o.producer != nil {
		s.Remember(o.producer, o.message, id, c.Wall().Ms())
	}
	trimmed, gone := o.run(s)
	switch {
	case o.refs != unstated || o.producer != nil:
		if c.WantsEffects() {
			c.Effect(append([][]byte{c.Argv[0], c.Argv[1], id.Append(nil)}, pairs...)...)
			if o.producer != nil {
				c.Effect(streams.MessageNote(c.Argv[1], o.producer, o.message, id)...)
			}
		}
		o.finishTrim(c, s, trimmed, gone)
	case c.WantsEffects():
		o.effect(c, s, at, id)
	}
	w.Wake()
	w.Done(configs.NotifyStream, "xadd")
	if trimmed > 0 {
		w.Event(configs.NotifyStream, "xtrim")
	}
	writeID(c.Reply, id)
	return nil
}

// recall reports whether an idempotent XADD repeats an earlier message, and returns the ID of that message's entry. A
// replayed command is not looked up, because a Redis primary has already decided by its own clock: it sends a new
// message with its ID, and a repeated one with *.
func (o *options) recall(c *engine.Call, w *engine.Write, pairs [][]byte) (id streams.ID, repeated bool) {
	if o.producer == nil {
		return id, false
	}
	if o.message == nil {
		o.message = contentName(pairs)
	}
	if c.Client.Replays || !w.Exists() {
		return id, c.Client.Replays && o.given == noID
	}
	return streams.Of(w.Entry().Value()).Recall(o.producer, o.message, c.Wall().Ms())
}

// next returns the ID of a new entry.
func (o *options) next(last streams.ID, now int64) (id streams.ID, err error) {
	id = o.id
	switch {
	case last == streams.MaxID:
		return id, errExhausted
	case o.given == noID && uint64(now) > last.Ms:
		return streams.ID{Ms: uint64(now)}, nil
	case o.given == noID:
		id, _ = last.Next()
		return id, nil
	case o.given == timeOfID && last.Ms == id.Ms && last.Seq < math.MaxUint64:
		id.Seq = last.Seq + 1
	}
	if id.Compare(last) <= 0 {
		return id, errNotAbove
	}
	return id, nil
}

// effect records the XADD with the generated ID and with exact trimming. An XADD that needs neither is replicated
// unchanged.
func (o *options) effect(c *engine.Call, s streams.Stream, at int, id streams.ID) {
	if o.given == wholeID && !o.trim.Whole {
		return
	}
	was := c.Argv[at]
	if o.given != wholeID {
		c.Argv[at] = id.Append(nil)
	}
	if o.trim.Whole {
		o.effectTrim(c, s)
	} else {
		c.Effect(c.Argv...)
	}
	c.Argv[at] = was
}
