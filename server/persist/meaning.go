package persist

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"valkey/configs"
	"valkey/server/engine/gate"
	"valkey/server/snapshot"
	"valkey/store"
)

// The commands of a built-in module have Redis's meaning or Valkey's, by the name in loadmodule. These fields of a
// snapshot's head tell which one its data has lived under.
const (
	// auxAsRedis lists the modules that had Redis's name. Releases up to 0.4.0 do not write it.
	auxAsRedis = "modules-as-redis"
	// auxRedisStream is "1" if the writer passes on the stream of a Redis, or will resume it.
	auxRedisStream = "repl-from-redis"
)

func (s *server) meaningAux() (aux []snapshot.Aux) {
	var names []string
	for _, m := range s.config.Loadmodule {
		if m.AsRedis() {
			names = append(names, m.Name)
		}
	}
	if len(names) > 0 {
		aux = append(aux, snapshot.Aux{Name: auxAsRedis, Value: strings.Join(names, " ")})
	}
	if s.engine.FromRedis && s.engine.Gates.Any(gate.Replica) && s.config.AsRedis(&configs.JSONModule) {
		aux = append(aux, snapshot.Aux{Name: auxRedisStream, Value: "1"})
	}
	return aux
}

// noteWriter tells the engine whose commands follow a snapshot that has become the data, and the operator if its
// clients may get other answers than before.
func (l *loader) noteWriter(loaded snapshot.Loaded) {
	byValkey := loaded.Aux["valkey-ver"] != ""
	byRedis := loaded.Aux["redis-ver"] != "" && !byValkey
	l.engine.FromRedis = byRedis || loaded.Aux[auxRedisStream] == "1"
	l.knowsWriter = byValkey || byRedis
	if byValkey {
		l.warnOfRedisNames(strings.Fields(loaded.Aux[auxAsRedis]))
	}
	if l.engine.FromRedis && !l.config.AsRedis(&configs.JSONModule) && l.store.Tally(store.JSON).Values > 0 {
		l.log.Warn().Msg("The JSON documents come from Redis, but commands and paths have valkey-json's meaning here, " +
			"also those of a primary. To keep RedisJSON's, write 'loadmodule rejson.so'")
	}
}

// warnOfRedisNames warns of each module that has Redis's name now, unless the data is known to have lived under it.
func (l *loader) warnOfRedisNames(known []string) {
	for _, m := range l.config.Loadmodule {
		if m.AsRedis() && !slices.Contains(known, m.Name) {
			l.log.Warn().Msg(fmt.Sprintf("The data may be of release 0.3.0, in which 'loadmodule %s' gave the answers of "+
				"Valkey's module. It now gives those of Redis's. To keep the earlier answers, write 'loadmodule %s' instead",
				path.Base(m.Path), m.Name))
		}
	}
}
