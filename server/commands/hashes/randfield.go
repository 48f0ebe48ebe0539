package hashes

import (
	"math"

	"valkey/frontend/command"
	"valkey/server/engine"
	"valkey/store/block"
	"valkey/store/sample"
)

// HRandField returns random fields.
var HRandField = engine.Command{
	Spec: command.Spec{
		Name: "hrandfield", Group: command.GroupHash, Since: "6.2.0",
		Complexity: "O(N) for N fields returned",
		Summary:    "Returns random fields of a hash.",
		Arity:      -2,
		Flags:      command.Readonly,
		Keys:       []command.KeySpec{command.KeyAt(1, command.RO, command.Access)},
		Args: []command.Arg{
			command.KeyArg("key", 0),
			command.Block("options", command.Int("count"), command.Token("withvalues", "WITHVALUES").Opt()).Opt(),
		},
		Tips: []string{"nondeterministic_output"},
	},
	Run: hRandField,
}

const (
	// randomTries is how many random draws may hit expired fields before picker scans the whole hash for live ones.
	randomTries = 100
	// Distinct fields are drawn at random if at most 1/drawShare of the hash is wanted, with drawTries attempts per wanted
	// field. A larger share is sampled in one pass over the hash.
	drawShare = 3
	drawTries = 10
)

func hRandField(c *engine.Call) error {
	count, withValues := int64(0), false
	if len(c.Argv) > 2 {
		var err error
		if count, err = c.DrawCount(2); err != nil {
			return err
		}
		if len(c.Argv) > 4 || len(c.Argv) == 4 && !c.Is(3, "withvalues") {
			return engine.ErrSyntax
		}
		withValues = len(c.Argv) == 4
		if withValues && (count < -math.MaxInt64/2 || count > math.MaxInt64/2) {
			return engine.ErrRange
		}
	}
	v, err := read(c, c.Key(1))
	if err != nil {
		return err
	}
	if len(c.Argv) == 2 {
		p := picker{v: v}
		if e, ok := p.next(c); ok {
			c.Reply.Bulk(e.Key)
		} else {
			c.Reply.Null()
		}
		return nil
	}
	r := randomReply{c: c, withValues: withValues}
	mark := c.Reply.Later()
	switch k, lasting := v.hash.Lasting(); {
	case !v.has || count == 0:
	case lasting && count < 0:
		r.repeatedOf(&k, -count)
	case lasting:
		r.distinctOf(&k, int(min(count, int64(k.Len()))))
	case count < 0:
		r.repeated(&v, -count)
	default:
		r.distinct(&v, int(min(count, int64(v.hash.Len()))))
	}
	if withValues && c.Reply.Proto == 2 {
		r.n *= 2
	}
	c.Reply.EndArray(mark, r.n)
	return nil
}

// picker draws fields, each with the same probability.
type picker struct {
	v view
	// live lists the unexpired fields. It is built once, and only if random draws keep hitting expired fields.
	live []block.Element
	room [2]block.Digits
}

func (p *picker) next(c *engine.Call) (e block.Element, ok bool) {
	if p.live == nil && p.v.has {
		for range randomTries {
			if e = p.v.hash.Random(c.Rand.Uint64(), &p.room); !p.v.past(e.Deadline) {
				return e, true
			}
		}
		for e := range p.v.all {
			p.live = append(p.live, e)
		}
	}
	if len(p.live) == 0 {
		return e, false
	}
	return p.live[c.Rand.IntN(len(p.live))], true
}

// sample picks n distinct fields uniformly by reservoir sampling, or all fields if there are fewer. The hash must be
// volatile (have a field with a TTL), since otherwise a field's bytes are valid only during the iteration.
func (v *view) sample(c *engine.Call, n int) []block.Element {
	out := make([]block.Element, 0, n)
	seen := 0
	for e := range v.all {
		seen++
		if len(out) < n {
			out = append(out, e)
		} else if i := c.Rand.IntN(seen); i < n {
			out[i] = e
		}
	}
	return out
}

// randomReply writes the fields of an HRANDFIELD reply, and counts them in n.
type randomReply struct {
	c          *engine.Call
	withValues bool
	n          int
}

func (r *randomReply) add(e block.Element) {
	if r.withValues && r.c.Reply.Proto > 2 {
		r.c.Reply.Array(2)
	}
	r.c.Reply.Bulk(e.Key)
	if r.withValues {
		r.c.Reply.Bulk(e.Value)
	}
	r.n++
}

// addNext is like add, for the field that follows the cursor at in block k. It decodes the value only if the reply
// needs it.
func (r *randomReply) addNext(k *block.Block, at *block.Cursor) {
	var room block.Digits
	if r.withValues && r.c.Reply.Proto > 2 {
		r.c.Reply.Array(2)
	}
	r.c.Reply.Bulk(k.NextKey(at, &room))
	if r.withValues {
		r.c.Reply.Bulk(k.ValueBefore(*at, &room))
	}
	r.n++
}

// repeatedOf is the fast path of repeated for a hash that is the single block k and has no field with a TTL.
func (r *randomReply) repeatedOf(k *block.Block, count int64) {
	var index block.Index
	for k.Index(&index, count); count > 0 && !r.c.Overflowing(); count-- {
		at := k.CursorAt(&index, r.c.Rand.IntN(k.Len()))
		r.addNext(k, &at)
	}
}

// distinctOf is the fast path of distinct for a hash that is the single block k and has no field with a TTL. k must
// have at least count fields.
func (r *randomReply) distinctOf(k *block.Block, count int) {
	var at block.Cursor
	for i := range sample.Ranks(r.c.Rand, count, k.Len()) {
		k.Seek(&at, i)
		r.addNext(k, &at)
	}
}

// repeated writes count random fields, which may repeat.
func (r *randomReply) repeated(v *view, count int64) {
	p := picker{v: *v}
	for ; count > 0 && !r.c.Overflowing(); count-- {
		e, ok := p.next(r.c)
		if !ok {
			return
		}
		r.add(e)
	}
}

// distinct writes up to count different random fields.
func (r *randomReply) distinct(v *view, count int) {
	if count == v.hash.Len() {
		for e := range v.all {
			r.add(e)
		}
		return
	}
	list := v.draw(r.c, count)
	if len(list) < count && !v.hash.Volatile() {
		left := v.hash.Len()
		// Knuth's algorithm S: take each field with probability count/left.
		for e := range v.all {
			if r.c.Rand.IntN(left) < count {
				r.add(e)
				count--
			}
			left--
			if count == 0 {
				break
			}
		}
		return
	}
	if len(list) < count { // Too many fields were wanted for random draws, or too few are unexpired.
		list = v.sample(r.c, count)
	}
	for _, e := range list {
		r.add(e)
	}
}

// draw picks n distinct fields by repeated random draws. It returns fewer if n is a large share of the hash or the
// tries run out. The hash must not be a dense block, whose numeric fields would all be formatted into the same buffer.
func (v *view) draw(c *engine.Call, n int) []block.Element {
	if n*drawShare > v.hash.Len() {
		return nil
	}
	list, drawn := make([]block.Element, 0, n), make(map[string]struct{}, n)
	var room [2]block.Digits
	for range drawTries * n {
		e := v.hash.Random(c.Rand.Uint64(), &room)
		if _, twice := drawn[string(e.Key)]; twice || v.past(e.Deadline) {
			continue
		}
		drawn[string(e.Key)] = struct{}{}
		if list = append(list, e); len(list) == n {
			break
		}
	}
	return list
}
