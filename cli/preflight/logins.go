package preflight

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"valkey/cli/client"
	"valkey/cli/remote"
)

// LockedOut returns the users of from that the server to lacks, even after the commands of UsersToCarry, and whether it
// turns away the clients without a login that from admits. It finds neither if the users cannot be read, which that
// function reports.
func LockedOut(from, to *remote.Node) (users []string, anonymous bool) {
	wanted, err := aclLines(from)
	found, otherErr := aclLines(to)
	if err != nil || otherErr != nil {
		return nil, false
	}
	for item, line := range wanted {
		name, isUser := strings.CutPrefix(item, "user ")
		if isUser && found[item] == "" && hasForeignRules(line, to) {
			users = append(users, name)
		}
	}
	slices.Sort(users)
	isOpen := func(lines map[string]string) bool {
		return slices.Contains(strings.Fields(lines["user default"]), "nopass")
	}
	keepsItsDefault := cmp.Or(to.Target.User, "default") == "default" // Only the task's own user is not copied.
	return users, keepsItsDefault && isOpen(wanted) && !isOpen(found)
}

// CheckReplicasLogin fails if primary would not admit a replica that logs in as example does.
func CheckReplicasLogin(primary, example *remote.Node) (untried, err error) {
	user, _, untried := example.Directive("masteruser")
	password, _, err := example.Directive("masterauth")
	if untried = cmp.Or(untried, err); untried != nil {
		return untried, nil
	}
	n := &remote.Node{Kind: primary.Kind, Target: primary.Target}
	defer n.Close()
	n.Target.User, n.Target.Password = user, password
	n.Target.Auth = password != ""
	if n.Order("REPLCONF", "capa", "rehearsal") != nil {
		return nil, fmt.Errorf("%s would not admit a replica with the primaryuser and primaryauth of %s: correct those, "+
			"or permit that user +psync +replconf", primary, example.Target.Address())
	}
	return nil, nil
}

// CheckPermitsSync fails if old denies PSYNC to the task's user, and the fleet's replicas log in as that one. Any other
// user gets the fleet's rules before a hand-over.
func CheckPermitsSync(old, example *remote.Node) error {
	user, err := loginOf(example)
	if err != nil || user != cmp.Or(old.Target.User, "default") {
		return nil //nolint:nilerr // The sentinels' rehearsal says that this right was not tried.
	}
	if denial, _ := (right{samples: []string{"PSYNC ? -1"}}).try(old, user); denial != "" {
		return fmt.Errorf("the fleet could not follow %s (%s): permit +psync +replconf there", old, denial)
	}
	return nil
}

// SharesLogin reports whether the replicas of the fleet of n log in as the task does, or if that is unknown.
func SharesLogin(n *remote.Node) bool {
	user, err := loginOf(n)
	return err != nil || user == cmp.Or(n.Target.User, "default")
}

// Refuses returns an error if n lacks a command or denies it to the task's user. It only queues the command, and
// returns nil if it cannot.
func Refuses(n *remote.Node, command ...string) error {
	if n.Order("MULTI") != nil {
		return nil //nolint:nilerr // Without a transaction, the command would run.
	}
	defer n.Close() // That discards the transaction.
	_, err := n.Exchange(command...)
	if refusal := remote.Refusal(err); client.Code("NOPERM").In(refusal) || client.UnknownCommand.In(refusal) {
		return err
	}
	return nil
}
