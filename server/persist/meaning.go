package persist

import (
	"slices"
	"strings"

	"valkey/configs"
	"valkey/server/engine/state"
	"valkey/server/snapshot"
	"valkey/store"
)

// A built-in module's commands behave as in Redis or as in Valkey, depending on the module's name in loadmodule. These
// aux fields of a snapshot record which behaviour its writer had.
const (
	// auxAsRedis lists the built-in modules that were loaded under Redis's name. Releases up to 0.4.0 do not write it.
	auxAsRedis = "modules-as-redis"
	// auxAsValkey lists the built-in modules that were loaded under Valkey's name. It is written, even if empty, whenever
	// any module is loaded. Releases up to 0.5.0 do not write it.
	auxAsValkey = "modules-as-valkey"
	// auxRedisStream is "1" if the writer is a replica that relays the replication stream of a Redis, or will resume it.
	auxRedisStream = "repl-from-redis"
)

func (s *server) meaningAux() []snapshot.Aux {
	if len(s.config.Loadmodule) == 0 || s.recovers {
		return nil
	}
	own := writer{kind: byLaterRelease}
	for _, m := range s.config.Loadmodule {
		if m.AsRedis() {
			own.asRedis = append(own.asRedis, m.Name)
		} else {
			own.asValkey = append(own.asValkey, m.Name)
		}
	}
	aux := own.aux()
	if s.engine.FromRedis && s.engine.States.Any(state.Replica) && s.config.AsRedis(&configs.JSONModule) {
		aux = append(aux, snapshot.Aux{Name: auxRedisStream, Value: "1"})
	}
	return aux
}

// writerKind is the kind of server that wrote a snapshot, as far as its header shows. Our releases are in ascending
// order, so kinds can be compared.
type writerKind uint8

const (
	byNobody       writerKind = iota // There is no snapshot header, as in an AOF without a preamble.
	byRedis                          // The writer is any version of Redis.
	byValkey                         // Valkey, or a release of ours that looks like it, as all before 0.5.0 do.
	byRelease050                     // Release 0.5.0, recognizable if a module has Redis's name or there is a backlog.
	byLaterRelease                   // A later release, recognizable if any module is loaded.
)

// writer is the server that wrote a snapshot.
type writer struct {
	kind writerKind
	// asRedis and asValkey list the built-in modules that the writer had loaded under Redis's name and under Valkey's, as
	// far as the snapshot records them.
	asRedis, asValkey []string
	// redisHistory is the snapshot's replication id if the stream comes from a Redis, and otherwise "".
	redisHistory string
	// passesRedis is true if the replication stream that follows the snapshot comes from a Redis.
	passesRedis bool
}

func writerOf(aux map[string]string) writer {
	w := writer{asRedis: strings.Fields(aux[auxAsRedis]), asValkey: strings.Fields(aux[auxAsValkey])}
	_, isLater := aux[auxAsValkey]
	switch {
	case isLater:
		w.kind = byLaterRelease
	case len(w.asRedis) > 0 || aux[snapshot.BuiltinTypes] != "" || aux[snapshot.LastDB] != "":
		w.kind = byRelease050
	case aux["valkey-ver"] != "":
		w.kind = byValkey
	case aux["redis-ver"] != "":
		w.kind = byRedis
	}
	w.passesRedis = w.kind == byRedis || aux[auxRedisStream] == "1"
	if w.passesRedis {
		w.redisHistory = aux[auxID]
	}
	return w
}

// aux returns the fields that list the writer's modules.
func (w writer) aux() (aux []snapshot.Aux) {
	if len(w.asRedis) > 0 {
		aux = append(aux, snapshot.Aux{Name: auxAsRedis, Value: strings.Join(w.asRedis, " ")})
	}
	if w.kind == byLaterRelease {
		aux = append(aux, snapshot.Aux{Name: auxAsValkey, Value: strings.Join(w.asValkey, " ")})
	}
	return aux
}

// noteWriter is called when a snapshot has become the data. It tells the engine what kind of server produces the
// replication stream that follows, since some commands' meaning depends on that.
func (l *loader) noteWriter(loaded snapshot.Loaded) {
	w := writerOf(loaded.Aux)
	l.writer = w
	l.engine.FromRedis = w.passesRedis
	l.engine.BareFlushes = w.kind == byRelease050 && slices.Contains(w.asRedis, configs.SearchModule.Name)
	if w.passesRedis && !l.config.AsRedis(&configs.JSONModule) && l.store.Tally(store.JSON).Values > 0 {
		l.log.Warn().Msg("The JSON documents come from Redis, but commands and paths have valkey-json's meaning here, " +
			"also those of a primary. To keep RedisJSON's, write 'loadmodule rejson.so'")
	}
}

// checkStream is called after the AOF has loaded. It clears engine.FromRedis if the AOF ends under another replication
// id than its base snapshot has. If the primary is in fact a Redis, the replication handshake finds that out again.
func (l *loader) checkStream() {
	if l.history.ID() != l.writer.redisHistory {
		l.engine.FromRedis = false
	}
}
