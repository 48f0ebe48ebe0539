package persist

import (
	"slices"
	"strings"

	"valkey/configs"
	"valkey/server/engine/state"
	"valkey/server/snapshot"
	"valkey/store"
)

// The commands of a built-in module have Redis's meaning or Valkey's, by the name in loadmodule. These fields of a
// snapshot's head tell which one its data has lived under.
const (
	// auxAsRedis lists the modules that had Redis's name. Releases up to 0.4.0 do not write it.
	auxAsRedis = "modules-as-redis"
	// auxAsValkey lists the other modules, and is there even if it is empty, provided that any module is on. Releases up
	// to 0.5.0 do not write it.
	auxAsValkey = "modules-as-valkey"
	// auxRedisStream is "1" if the writer passes on the stream of a Redis, or will resume it.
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

// writerKind is what the head of a snapshot shows of the server that wrote it. Our releases are in their order.
type writerKind uint8

const (
	byNobody       writerKind = iota // There is no head, as in an AOF without a preamble.
	byRedis                          // Redis has written it.
	byValkey                         // Valkey has, or a release that leaves no mark: any before 0.5.0 looks like Valkey.
	byRelease050                     // That release leaves a mark if a module has Redis's name, or a replica could follow.
	byLaterRelease                   // Those leave one if any module is on.
)

// writer is the server that wrote a snapshot.
type writer struct {
	kind              writerKind
	asRedis, asValkey []string // These are the names of its modules, as far as it has listed them.
	// redisHistory is the id of the snapshot's history, if that is a Redis's.
	redisHistory string
	passesRedis  bool // The stream that follows the snapshot is a Redis's.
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

// noteWriter tells the engine whose stream follows a snapshot that has become the data.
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

// checkStream follows the load of the append-only file. The stream is no longer a Redis's if the log has gone on into
// another history than that of its base. A primary that is a Redis shows itself again in the handshake.
func (l *loader) checkStream() {
	if l.history.ID() != l.writer.redisHistory {
		l.engine.FromRedis = false
	}
}
