package clustering

import (
	"valkey/frontend/resp"
	"valkey/server/engine"
)

// Wire errors of this family.
const (
	errCountSlot    = resp.Error("ERR Invalid slot")
	errSlotOrCount  = resp.Error("ERR Invalid slot or number of keys")
	errMetric       = resp.Error("ERR Unrecognized sort metric for ORDERBY.")
	errStatsLimit   = resp.Error("ERR Limit has to lie in between 1 and 16384 (maximum number of slots).")
	errStatsFilters = resp.Error("ERR Multiple filters of the same type are disallowed.")
	errCursor       = resp.Error("ERR Invalid cursor")
	errCursorSlot   = resp.Error("ERR Cursor slot mismatch with SLOT argument")

	// Of our own.
	errAtomicMigration = resp.Error("ERR Atomic slot migration is not supported by this server. Move slots with " +
		"CLUSTER SETSLOT and MIGRATE, as valkey-cli --cluster reshard does")
	errNoMigrations = resp.Error("ERR No migrations ongoing")
)

func errStatsRange(first, last int) resp.Error {
	return engine.Errorf("Start slot number %d is greater than end slot number %d", first, last)
}
