package connection

import (
	"valkey/frontend/session/clients"
	"valkey/server/engine"
)

// Commands lists the commands of this package and the shared connection commands of package clients.
var Commands = append([]engine.Command{Reset, Select}, engine.Lift(clients.Commands)...)
