package streams

import (
	"math"

	"valkey/frontend/command"
	"valkey/frontend/session"
	"valkey/internal/clock"
	"valkey/internal/integer"
	"valkey/server/engine"
	"valkey/store"
	"valkey/store/streams"
)

// XRead returns the new entries of one or more streams, and can block until there are some.
var XRead = engine.Command{
	Spec: command.Spec{
		Name: "xread", Group: command.GroupStream, Since: "5.0.0",
		Summary:  "Lists the entries of several streams above an ID each, and can wait for the first.",
		Arity:    -4,
		Flags:    command.Readonly | command.Blocking,
		Keys:     []command.KeySpec{command.KeyRangeAfter("STREAMS", 1, -1, 1, command.RO, command.Access).Half()},
		FindKeys: findReadKeys,
		Args: []command.Arg{
			command.Int("count").Tok("COUNT").Opt(), command.Int("milliseconds").Tok("BLOCK").Opt(), streamsArg,
		},
	},
	Run: func(c *engine.Call) error { return readStreams(c, false) },
}

var streamsArg = command.Block("streams", command.KeyArg("key", 0).Many(), command.Str("id").Many()).
	Tok("STREAMS")

// findReadKeys finds the keys of XREAD and XREADGROUP. It parses the options instead of searching for STREAMS, because
// a group or a consumer may have that name. A call with an unknown option or unpaired IDs has no keys, so that a
// cluster node replies with the syntax error rather than a redirection.
func findReadKeys(argv [][]byte, dst []command.KeyRef) ([]command.KeyRef, error) {
	for i := 1; i < len(argv); i++ {
		switch word := argv[i]; {
		case session.EqualFold(word, "block"), session.EqualFold(word, "count"), session.EqualFold(word, "claim"):
			i++
		case session.EqualFold(word, "group"):
			i += 2
		case session.EqualFold(word, "noack"):
		case session.EqualFold(word, "streams"):
			rest := len(argv) - i - 1
			if rest == 0 || rest%2 != 0 {
				return dst, command.ErrKeys
			}
			for key := i + 1; key <= i+rest/2; key++ {
				dst = append(dst, command.KeyRef{Index: key, Flags: command.RO | command.Access})
			}
			return dst, nil
		default:
			return dst, command.ErrKeys
		}
	}
	return dst, command.ErrKeys
}

func readStreams(c *engine.Call, group bool) error {
	o := readOptions{group: group}
	if err := o.parse(c); err != nil {
		return err
	}
	var room [usualIDs]streams.ID
	ids, err := o.parseIDs(c, room[:0])
	if err != nil {
		return err
	}
	mark, n := c.Reply.Later(), 0
	for i, id := range ids {
		served := false
		if group {
			served, err = o.readGroup(c, o.keys+i, id)
		} else {
			served, err = o.read(c, o.keys+i, id)
		}
		if err != nil {
			return err
		}
		if served {
			n++
		}
	}
	switch {
	case n > 0 && c.Reply.Proto == 3:
		c.Reply.EndMap(mark, n)
	case n > 0:
		c.Reply.EndArray(mark, n)
	case o.blocks:
		o.wait(c, ids)
	default:
		c.Reply.NullArray()
	}
	return nil
}

// newEntries represents the ID ">", which asks for the entries not yet delivered to the group.
var newEntries = streams.MaxID

// readOptions holds the options of XREAD and XREADGROUP.
type readOptions struct {
	// group is set for XREADGROUP.
	group    bool
	name     []byte
	consumer []byte
	noAck    bool
	claims   bool
	// idle is the argument of CLAIM: how many milliseconds an entry must have been pending.
	idle int64
	// retryAt is the Unix time in milliseconds at which the next entry becomes claimable, when a blocked call must run
	// again. It is 0 without CLAIM.
	retryAt  int64
	blocks   bool
	deadline clock.Instant
	count    int64
	// keys is the index of the first key argument.
	keys int
}

func (o *readOptions) parse(c *engine.Call) (err error) {
	for i := 1; i < len(c.Argv) && err == nil; i++ {
		switch more := len(c.Argv) - 1 - i; {
		case c.Is(i, "block") && more > 0:
			i++
			o.blocks = true
			o.deadline, err = timeout(c, i)
		case c.Is(i, "count") && more > 0:
			i++
			o.count, err = c.Int(i)
			o.count = max(o.count, 0)
		case c.Is(i, "streams") && more > 0:
			return o.check(c, i+1)
		case c.Is(i, "group") && more > 1:
			if !o.group {
				return errGroupOption
			}
			o.name, o.consumer = c.Argv[i+1], c.Argv[i+2]
			i += 2
		case c.Is(i, "claim") && more > 0:
			i++
			err = o.parseClaim(c, i)
		case c.Is(i, "noack"):
			o.noAck = true
			if !o.group {
				return errNoAckOption
			}
		default:
			return engine.ErrSyntax
		}
	}
	if err == nil {
		err = engine.ErrSyntax // The STREAMS keyword is missing.
	}
	return err
}

// check finishes the parsing and validates the rest of the call. keys is the index of the first key argument.
func (o *readOptions) check(c *engine.Call, keys int) error {
	o.keys = keys
	switch {
	case (len(c.Argv)-keys)%2 == 0 && o.group && o.name == nil:
		return errNoGroupOption
	case (len(c.Argv)-keys)%2 == 0:
		return nil
	case o.group:
		return errUnbalanced(c, '>')
	}
	return errUnbalanced(c, '$')
}

// timeout parses argument i, a timeout in milliseconds, and returns the deadline; 0 means no deadline.
func timeout(c *engine.Call, i int) (deadline clock.Instant, err error) {
	ms, ok := integer.Parse(c.Argv[i])
	switch {
	case !ok:
		return 0, engine.ErrTimeoutInt
	case ms < 0:
		return 0, engine.ErrTimeoutNeg
	case ms > math.MaxInt64-c.Wall().Ms():
		return 0, engine.ErrTimeoutRange
	case ms == 0:
		return 0, nil
	}
	return c.Front.Clocks().After(ms), nil
}

// parseIDs parses the ID given for each stream. For XREADGROUP, every stream must exist and have the group.
func (o *readOptions) parseIDs(c *engine.Call, ids []streams.ID) ([]streams.ID, error) {
	n := (len(c.Argv) - o.keys) / 2
	for i := o.keys; i < o.keys+n; i++ {
		en, err := c.ReadTyped(c.Key(i), store.Stream)
		if err != nil {
			return nil, err
		}
		var s streams.Stream
		ok := en.Exists()
		if ok {
			s = streams.Of(en.Value())
		}
		if o.group {
			if ok {
				_, ok = s.Group(o.name)
			}
			if !ok {
				return nil, errNoGroupToRead(c.Argv[i], o.name)
			}
		}
		id, err := o.parseID(c.Argv[i+n], s, ok)
		if err != nil {
			return nil, err
		}
		ids = append(ids, id)
	}
	return ids, nil
}

func (o *readOptions) parseID(b []byte, s streams.Stream, exists bool) (id streams.ID, err error) {
	switch string(b) {
	case "$", "+":
		switch {
		case o.group:
			return id, errMeaningless(b[0])
		case !exists:
			return id, nil
		case b[0] == '$':
			return s.LastID(), nil
		case s.Len() > 0:
			id, _ = s.LastID().Prev()
		}
		return id, nil
	case ">":
		if !o.group {
			return id, errNewID
		}
		return newEntries, nil
	}
	return exactID(b)
}

// read writes the entries with IDs greater than above, from the stream at argument key. It reports whether there were
// any.
func (o *readOptions) read(c *engine.Call, key int, above streams.ID) (bool, error) {
	en := c.Read(c.Key(key))
	if !en.Exists() || c.Overflowing() {
		return false, nil
	}
	s := streams.Of(en.Value())
	if top, ok := s.Top(); !ok || top.Compare(above) <= 0 {
		return false, nil
	}
	o.begin(c, key)
	from, _ := above.Next()
	r := s.Range(from, streams.MaxID, false)
	writeEntries(c.Reply, &r, o.count)
	return true, nil
}

// begin writes the start of one stream's part of the reply: the key name, which precedes the entries.
func (o *readOptions) begin(c *engine.Call, key int) {
	if c.Reply.Proto != 3 {
		c.Reply.Array(2)
	}
	c.Reply.Bulk(c.Argv[key])
}

// wait blocks the client on all of the streams. It first replaces each $ with the stream's current last ID, so that the
// command sees the new entries when it runs again.
func (o *readOptions) wait(c *engine.Call, ids []streams.ID) {
	n := len(ids)
	for i, id := range ids {
		if at := o.keys + n + i; string(c.Argv[at]) == "$" {
			c.Argv[at] = id.Append(nil)
		}
	}
	c.Block(engine.BlockOptions{
		Kind: session.BlockKeys, Keys: c.Argv[o.keys : o.keys+n], Type: store.Stream, Deadline: o.deadline, OnGone: o.group,
		RetryAt: c.Front.Clocks().InstantOf(clock.Wall(o.retryAt)),
	})
}
