package search

import (
	"valkey/configs"
	"valkey/frontend/resp"
	"valkey/server/engine"
	"valkey/server/search"
)

// asRedis reports whether the module answers as RediSearch does, and not as valkey-search.
func (m *module) asRedis() bool { return m.server.Config.AsRedis(&configs.SearchModule) }

// errNoIndex returns the error for an unknown index name. Client libraries match its wording to decide that they must
// create the index.
func (m *module) errNoIndex(name string, db int) error {
	err := search.ErrNoIndex(name, db)
	if m.asRedis() {
		return errUnknownIndex(err)
	}
	return err
}

// errNothingToDrop is the counterpart of errNoIndex for FT.DROPINDEX, which has a different wording.
func (m *module) errNothingToDrop(name string, db int) error {
	if m.asRedis() {
		return errUnknownIndexName
	}
	return errAlsoUnknownIndexName(search.ErrNoIndex(name, db))
}

// errExists returns the error for creating an index whose name is taken.
func (m *module) errExists(name string, db int) error {
	if m.asRedis() {
		return errIndexExists
	}
	return search.ErrExists(name, db)
}

// layout selects the reply format for one command.
type layout struct {
	// redis selects RediSearch's form of replies instead of valkey-search's.
	redis bool
	// maps is true if redis is true and the client speaks RESP3. valkey-search sends arrays in both protocols.
	maps bool
	// profiled is true for FT.PROFILE, which adds a member to the map of a query's reply.
	profiled bool
}

func (m *module) layout(c *engine.Call) layout {
	return layout{redis: m.asRedis(), maps: m.asRedis() && c.Reply.Proto == 3, profiled: c.Cmd.Name == profileCommand}
}

// beginValues begins a list of n names, each with its value.
func (l layout) beginValues(w *resp.Writer, n int) {
	if l.maps {
		w.Map(n)
	} else {
		w.Array(2 * n)
	}
}

// writeSet writes distinct strings as a RESP3 set if l.maps is true, and otherwise as an array.
func (l layout) writeSet(w *resp.Writer, members []string) {
	if l.maps {
		w.Set(len(members))
	} else {
		w.Array(len(members))
	}
	for _, member := range members {
		w.BulkString(member)
	}
}

// beginTuples begins a list of n name-value pairs: a RESP3 map if l.maps is true, and otherwise an array of two-element
// arrays.
func (l layout) beginTuples(w *resp.Writer, n int) {
	if l.maps {
		w.Map(n)
	} else {
		w.Array(n)
	}
}

// beginTuple writes the name of one pair in a list begun by beginTuples. The caller then writes the value.
func (l layout) beginTuple(w *resp.Writer, name string) {
	if !l.maps {
		w.Array(2)
	}
	w.Simple(name)
}

// writeRowMaps writes RediSearch's RESP3 reply to a query. row adds the members of a row's map.
func (l layout) writeRowMaps(w *resp.Writer, total, rows int, row func(i int, p *pairs)) {
	reply := beginMap(w)
	defer reply.end()
	reply.name("attributes").Array(0)
	reply.word("format", "STRING")
	reply.name("results").Array(rows)
	for i := range rows {
		p := beginMap(w)
		row(i, p)
		p.name("values").Array(0)
		p.end()
	}
	reply.number("total_results", total)
	reply.name("warning").Array(0)
	reply.n += oneIf(l.profiled)
}
