package search

import (
	"math"

	"valkey/configs"
	"valkey/server/cluster/routing"
	"valkey/server/engine"
	"valkey/server/search"
)

const dictionariesStay engine.Caveat = "A flush has left the dictionaries of FT.DICTADD, which RediSearch would end, " +
	"because all shards share them. FT.SPELLCHECK goes on using their words until FT.DICTDEL removes those"

// AfterFlush implements engine.Dictionaries. After a flush it explicitly propagates the contents of each FT.DICTADD
// dictionary, so that replicas and the AOF end up with the same words, whatever their release and whatever name the
// module was loaded under.
func (m *module) AfterFlush(c *engine.Call, first, last int) {
	for db, s := range m.Dictionaries(first, last) {
		if routing.SharesIndexes(c.Server) {
			if !c.Replayed() && c.Config.AsRedis(&configs.SearchModule) {
				c.Warn(dictionariesStay)
			}
			return
		}
		if c.FlushEndsDictionaries() {
			m.SetList(db, s, nil)
		}
		recordChangeIn(c, db, search.ListCommand(s, m.List(db, s))...)
	}
}

// EachDictionary implements engine.Dictionaries.
func (m *module) EachDictionary(f func(db int, name string, words []string)) {
	for db, s := range m.Dictionaries(0, math.MaxInt) {
		f(db, s.Name, m.List(db, s))
	}
}
