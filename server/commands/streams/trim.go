package streams

import (
	"cmp"
	"slices"
	"strconv"

	"valkey/configs"
	"valkey/frontend/command"
	"valkey/server/engine"
	"valkey/store"
	"valkey/store/streams"
)

// trimArg declares the trimming options of XADD and XTRIM.
var trimArg = command.Block("trim",
	command.OneOf("strategy", command.Token("maxlen", "MAXLEN"), command.Token("minid", "MINID").From("6.2.0")),
	command.OneOf("operator", command.Token("equal", "="), command.Token("approximately", "~")).Opt(),
	command.Str("threshold"),
	command.Int("count").Tok("LIMIT").Opt().From("6.2.0"))

// XTrim removes the oldest entries.
var XTrim = engine.Command{
	Spec: command.Spec{
		Name: "xtrim", Group: command.GroupStream, Since: "5.0.0",
		Complexity: "O(N) for N entries removed, most of them many at a time",
		Summary:    "Removes the oldest entries of a stream.",
		Arity:      -4,
		Flags:      command.Write,
		Keys:       []command.KeySpec{command.KeyAt(1, command.RW, command.Delete)},
		Args:       []command.Arg{command.KeyArg("key", 0), trimArg, referencesArg},
		Tips:       []string{"nondeterministic_output"},
		History:    []command.Change{{Version: "6.2.0", Text: "Takes the options `MINID` and `LIMIT`."}},
	},
	Run: trim,
}

func trim(c *engine.Call) error {
	var o options
	if _, err := o.parse(c, false); err != nil {
		return err
	}
	w, err := c.Write(c.Key(1), store.Stream)
	if err != nil {
		return err
	}
	if !w.Exists() {
		c.Reply.Int(0)
		return nil
	}
	s := streams.Open(w.Edit(streams.Kind{}))
	n, gone := o.run(s)
	if n == 0 {
		w.Noted(0)
		c.NoEffect()
		c.Reply.Int(0)
		return nil
	}
	switch {
	case o.refs != unstated:
		o.finishTrim(c, s, n, gone)
	case o.trim.Whole && c.WantsEffects():
		o.effectTrim(c, s)
	}
	w.DoneMany(int(n), configs.NotifyStream, "xtrim")
	c.Reply.Int(n)
	return nil
}

// idForm says how much of the new entry's ID an XADD gave: nothing (*), only the time (ms-*), or all of it.
type idForm uint8

const (
	noID idForm = iota
	timeOfID
	wholeID
)

// options holds the options of XADD and XTRIM.
type options struct {
	noCreate bool
	given    idForm
	id       streams.ID

	trims bool
	trim  streams.Trim
	// threshold is the index of the argument that holds the MAXLEN or MINID value.
	threshold int
	refs      references
	origin
}

// The default LIMIT of approximate (~) trimming is nodesAtOnce times stream-node-max-entries, but at most
// entriesAtOnceMax entries.
const (
	nodesAtOnce      = 100
	entriesAtOnce    = 10_000 // the default LIMIT if stream-node-max-entries is 0 (unlimited)
	entriesAtOnceMax = 1_000_000
)

// parse reads the options from argument 2 on. For XADD (adds is true) it stops at the ID and returns that argument's
// index.
func (o *options) parse(c *engine.Call, adds bool) (i int, err error) {
	limited := false
	for i = 2; i < len(c.Argv); i++ {
		more := i+1 < len(c.Argv)
		switch {
		case adds && string(c.Argv[i]) == "*":
			return i, o.check(c, adds, limited)
		case (c.Is(i, "maxlen") || c.Is(i, "minid")) && more:
			i, err = o.parseTrim(c, i)
		case c.Is(i, "limit") && more:
			i++
			if o.trim.AtMost, err = c.Int(i); err == nil && o.trim.AtMost < 0 {
				err = errLimit
			}
			limited = true
		case o.refs.take(c, i):
		case adds && c.Is(i, "nomkstream"):
			o.noCreate = true
		case adds && c.Is(i, "idmpauto") && more:
			i, err = o.origin.parse(c, i, true)
		case adds && c.Is(i, "idmp") && i+2 < len(c.Argv):
			i, err = o.origin.parse(c, i, false)
		case adds:
			var whole bool
			if o.id, whole, err = parseID(c.Argv[i], 0); err != nil {
				return i, err
			}
			o.given = timeOfID
			if whole {
				o.given = wholeID
			}
			return i, o.check(c, adds, limited)
		default:
			return i, engine.ErrSyntax
		}
		if err != nil {
			return i, err
		}
	}
	return i, o.check(c, adds, limited)
}

// parseTrim reads MAXLEN or MINID with its operator and threshold, and returns the index of the last argument consumed.
func (o *options) parseTrim(c *engine.Call, i int) (last int, err error) {
	if o.trims {
		return i, errTwoTrims
	}
	o.trims, o.trim.ByID = true, c.Is(i, "minid")
	i++
	if op := string(c.Argv[i]); (op == "~" || op == "=") && i+1 < len(c.Argv) {
		o.trim.Whole = op == "~"
		i++
	}
	o.threshold = i
	if o.trim.ByID {
		o.trim.Min, err = exactID(c.Argv[i])
		return i, err
	}
	if o.trim.Max, err = c.Int(i); err == nil && o.trim.Max < 0 {
		err = errMaxLen
	}
	return i, err
}

// check validates the combination of options, and sets the limit on how many entries one call may trim.
func (o *options) check(c *engine.Call, adds, limited bool) error {
	switch {
	case o.producer != nil && o.given != noID && !c.Client.Replays:
		return errProducerWithID
	case o.trim.AtMost != 0 && !o.trims:
		return errLimitAlone
	case !adds && !o.trims:
		return errNoTrim
	case c.Client.Replays:
		o.trim.AtMost = 0 // No limit: the primary has rewritten the threshold to what it actually trimmed.
	case limited && !o.trim.Whole:
		return errLimitExact
	case !limited && o.trim.Whole:
		o.trim.AtMost = nodesAtOnce * c.Config.StreamNodeMaxEntries
		if o.trim.AtMost <= 0 {
			o.trim.AtMost = entriesAtOnce
		}
		o.trim.AtMost = min(o.trim.AtMost, entriesAtOnceMax)
	}
	return nil
}

// run trims s and returns the number of entries removed. With DELREF or ACKED it also returns their IDs.
func (o *options) run(s streams.Stream) (n int64, gone []streams.ID) {
	switch {
	case !o.trims:
		return 0, nil
	case o.refs == deleteRefs || o.refs == onlyAcked:
		return o.runListing(s)
	}
	return s.Trim(o.trim), nil
}

// runListing is run for DELREF and ACKED. It is a separate function because gone escapes to the heap, which would
// otherwise cost every trim an allocation.
func (o *options) runListing(s streams.Stream) (n int64, gone []streams.ID) {
	t := o.trim
	t.Acked, t.Gone = o.refs == onlyAcked, func(id streams.ID) { gone = append(gone, id) }
	n = s.Trim(t)
	return n, gone
}

// finishTrim completes a trim that used one of Redis's options. For DELREF it removes the trimmed entries from all
// pending lists. It then records the trim as commands that Valkey knows.
//
// ACKED may remove entries from the middle of the stream, which in Valkey takes XDEL. Unlike trimming, XDEL raises the
// max-deleted ID, so an XSETID restores it. XSETID cannot set 0-0, so 0-1 is used instead.
func (o *options) finishTrim(c *engine.Call, s streams.Stream, n int64, gone []streams.ID) {
	if o.refs == deleteRefs {
		release(c, s, gone)
	}
	if !c.WantsEffects() {
		return
	}
	var holes []streams.ID
	if s.Len() > 0 {
		first, _ := slices.BinarySearchFunc(gone, s.FirstID(), streams.ID.Compare)
		holes = gone[first:]
	}
	if n > int64(len(holes)) {
		c.Effect(wordXTrim, c.Argv[1], wordMaxLen, strconv.AppendInt(nil, int64(s.Len()+len(holes)), 10))
	}
	if len(holes) > 0 {
		tellIDs(c, holes, wordXDel, c.Argv[1])
		deleted := cmp.Or(s.MaxDeletedID(), streams.ID{Seq: 1})
		c.Effect(wordXSetID, c.Argv[1], s.LastID().Append(nil), wordMaxDeletedID, deleted.Append(nil))
	}
}

// effectTrim records an approximate (~) trim as an exact (=) one, with the length or the lowest ID that actually
// resulted.
func (o *options) effectTrim(c *engine.Call, s streams.Stream) {
	op, threshold := c.Argv[o.threshold-1], c.Argv[o.threshold]
	c.Argv[o.threshold-1] = []byte{'='}
	if o.trim.ByID {
		c.Argv[o.threshold] = s.Edge().Append(nil)
	} else {
		c.Argv[o.threshold] = strconv.AppendInt(nil, int64(s.Len()), 10)
	}
	c.Effect(c.Argv...)
	c.Argv[o.threshold-1], c.Argv[o.threshold] = op, threshold
}
