// Package families lists all command families and built-in modules of the data server. A new family needs a line here.
package families

import (
	"valkey/frontend/session/users"
	"valkey/server/commands/admin"
	"valkey/server/commands/bitmaps"
	"valkey/server/commands/clustering"
	"valkey/server/commands/connection"
	"valkey/server/commands/debug"
	"valkey/server/commands/geo"
	"valkey/server/commands/hashes"
	"valkey/server/commands/hyperloglog"
	"valkey/server/commands/info"
	"valkey/server/commands/keys"
	"valkey/server/commands/lists"
	"valkey/server/commands/persistence"
	"valkey/server/commands/pubsub"
	"valkey/server/commands/replication"
	"valkey/server/commands/scripting"
	"valkey/server/commands/sets"
	"valkey/server/commands/sorting"
	"valkey/server/commands/streams"
	"valkey/server/commands/strings"
	"valkey/server/commands/transactions"
	"valkey/server/commands/zsets"
	"valkey/server/engine"
)

// All returns the server's commands, one slice per family.
func All() [][]engine.Command {
	return [][]engine.Command{
		admin.Commands,
		bitmaps.Commands,
		clustering.Commands,
		connection.Commands,
		debug.Commands,
		geo.Commands,
		hashes.Commands,
		hyperloglog.Commands,
		info.Commands,
		keys.Commands,
		lists.Commands,
		persistence.Commands,
		pubsub.Commands,
		replication.Commands,
		scripting.Commands,
		sets.Commands,
		sorting.Commands,
		streams.Commands,
		strings.Commands,
		transactions.Commands,
		zsets.Commands,
		engine.Lift(users.Commands),
	}
}
