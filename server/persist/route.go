package persist

import (
	"slices"
	"strconv"
	"strings"

	"valkey/configs"
	"valkey/server/persist/core"
	"valkey/server/snapshot"
	"valkey/store"
	"valkey/store/rdb"
)

// routeOf picks how a full sync loads its snapshot.
func (s *Storage) routeOf(c *Copy) core.Route {
	facts := core.SyncFacts{
		Setting: s.disklessLoad(), HasData: !s.hasNothingToLose(), CanSwap: s.loadsBeside() && !s.crowded,
	}
	return facts.Route(func() bool { return s.doubts(c.Head) })
}

// A server that may serve alone makes each full sync its AOF's base, whatever the two directives below say. Otherwise
// it would join the in-sync set while it still rewrites its AOF, and could acknowledge nothing if it had to take over.

// disklessLoad returns the repl-diskless-load that is in effect.
func (s *server) disklessLoad() configs.ReplDisklessLoad {
	if s.config.SyncServeAlone {
		return configs.DisklessLoadDisabled
	}
	return s.config.ReplDisklessLoad
}

// adoptsCopy reports whether a stored full sync of version v may be the AOF's base, by aof-use-rdb-preamble.
func (s *server) adoptsCopy(v rdb.Version) bool {
	return v.Native() && (s.config.AofUseRdbPreamble || s.config.SyncServeAlone)
}

// doubts reports whether a snapshot with header h may fail to load, or is meant to repair a replicated command that
// failed here.
func (s *server) doubts(h snapshot.Head) bool {
	own := s.builtinTypes()
	for t := range s.store.OpaqueTypes {
		own = append(own, t.ID().Name())
	}
	lacksModule := slices.ContainsFunc(strings.Fields(h.Types), func(t string) bool { return !slices.Contains(own, t) })
	repairs := s.history.Missed().Commands > 0
	return lacksModule || repairs || !h.Version.Native() || h.LastDB >= s.store.Databases() ||
		!s.canGrow(h.UsedBytes-int(s.engine.Memory.Used()))
}

// needsAux returns the aux fields that say which databases and built-in modules a snapshot needs, so that a replica can
// tell whether the load may fail (see doubts). A server without a backlog has no replicas, and omits the fields.
func (s *server) needsAux() (aux []snapshot.Aux) {
	if !s.history.Active() {
		return nil
	}
	last := 0
	for db := range s.store.Each {
		if db.Len() > 0 {
			last = max(last, db.ID())
		}
	}
	if last > 0 {
		aux = append(aux, snapshot.Aux{Name: snapshot.LastDB, Value: strconv.Itoa(last)})
	}
	if types := s.builtinTypes(); len(types) > 0 {
		aux = append(aux, snapshot.Aux{Name: snapshot.BuiltinTypes, Value: strings.Join(types, " ")})
	}
	return aux
}

// builtinTypes names the types of the built-in modules that are on.
func (s *server) builtinTypes() (names []string) {
	for t := range store.Types {
		if t.Module() != "" && s.store.Kinds().Of(t) != nil {
			names = append(names, t.String())
		}
	}
	return names
}
