package failover

import (
	"strconv"

	"valkey/sentinel/ledger"
	"valkey/sentinel/monitor/observe"
)

// order tells a server to follow a primary, or for nil to be one, and disconnects its clients. It reports false if
// there is no connection. then is as for Server.Order.
func order(s *observe.Server, follow *ledger.Addr, epoch ledger.Epoch, then func(refusal string)) bool {
	if !s.Up() {
		return false
	}
	commands := [][]string{{"MULTI"}}
	if s.InFailover {
		commands = append(commands, []string{"FAILOVER", "ABORT"})
	}
	s.Order(then, killClients(append(commands, roleCommand(s, follow, epoch)))...)
	s.InfoSent = 0 // the next INFO shows whether it has obeyed
	return true
}

// roleCommand gives a server its role. One that knows epochs is told the order's, and refuses it if it has obeyed a
// newer one.
func roleCommand(s *observe.Server, follow *ledger.Addr, epoch ledger.Epoch) []string {
	command := []string{"SLAVEOF", "NO", "ONE"}
	if follow != nil {
		a := s.Fleet.Shown(*follow)
		command = []string{"SLAVEOF", a.Host, strconv.Itoa(a.Port)}
	}
	if s.KnowsEpochs && epoch != 0 {
		command[2] += "/" + strconv.FormatUint(uint64(epoch), 10)
	}
	return command
}

// killClients completes a transaction so that clients look for their primary again; last comes just before EXEC.
func killClients(begun [][]string, last ...[]string) [][]string {
	begun = append(begun, []string{"CONFIG", "REWRITE"},
		[]string{"CLIENT", "KILL", "TYPE", "normal"}, []string{"CLIENT", "KILL", "TYPE", "pubsub"})
	return append(append(begun, last...), []string{"EXEC"})
}
