package replica

import "errors"

// errDiverged ends a link so that the next one asks for a full sync.
var errDiverged = errors.New("a command of the primary failed here, so a full sync follows")

// beginsRepair reports whether a command from the primary has failed here, and a full sync should repair the data now.
//
// A command or a database that this server does not know has probably created data that it cannot load either. Outside
// strict mode, where no write waits for the replica, following the stream is then more useful than a sync that is bound
// to fail. This exception ends at a failover, since the new primary may lack the same data.
func (r *Replica) beginsRepair() bool {
	missed := r.history.Missed()
	if missed.Commands == 0 {
		return false
	}
	if r.history.Halted() {
		return true
	}
	strict := r.Config.MinSyncReplicas > 0
	entry, _ := r.Engine.Cmds.Lookup([][]byte{[]byte(missed.First)})
	hopeless := (entry == nil || missed.First == "select") && missed.History == r.history.ID()
	return (strict || !hopeless) && r.repairs.Begin(r.now(), strict)
}
