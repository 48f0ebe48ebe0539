package tasks

import (
	"cmp"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"valkey/cli/client"
	"valkey/cli/preflight"
	"valkey/cli/remote"
	"valkey/frontend/resp"
)

const (
	// reachWaitMs limits each wait of MIGRATE, during which the old server serves nobody.
	reachWaitMs = "500"
	// reachKey is written for the moment of the test if no small key is found in reachKeyTries.
	reachKey         = probeKey + ":cut-over"
	reachKeyTries    = 5
	reachKeyBytesMax = 4 << 10
)

// checkCouldFollow fails if the server could not connect and log in to replica, as a hand-over needs. If that cannot be
// tried, the sentinels give up a stuck hand-over after 5 s.
func (o oldServer) checkCouldFollow(replica *remote.Node) (untried, err error) {
	if untried, err = o.checkReaches(replica); err != nil {
		return nil, err
	}
	loginUntried, err := preflight.CheckReplicasLogin(replica, replica)
	if err != nil {
		return nil, err
	}
	settingsUntried, err := o.checkTakesLogin(replica)
	return cmp.Or(untried, loginUntried, settingsUntried), err
}

// checkTakesLogin fails if prepareToFollow would be refused, and is needed.
func (o oldServer) checkTakesLogin(example *remote.Node) (untried, err error) {
	refusal := preflight.Refuses(o.Node, "CONFIG", "SET", "masterauth", "")
	if refusal == nil {
		return nil, nil
	}
	switch has, err := o.hasLoginOf(example); {
	case err != nil:
		return fmt.Errorf("its masterauth is unknown: %w", err), nil
	case !has:
		return nil, fmt.Errorf("%w. Set its %s as the fleet's servers have them, or %s", refusal,
			strings.Join(o.loginDirectives(), ", "), byStopping)
	}
	return nil, nil
}

// checkReaches has the server connect to replica. Only MIGRATE makes a primary dial, and the replica refuses the key.
func (o oldServer) checkReaches(replica *remote.Node) (untried, err error) {
	usesTLS, reason := o.Target.TLS, error(nil)
	reply, untried := o.migrateTo(replica, usesTLS)
	if untried != nil && usesTLS { // The way can be tried even if the certificates cannot.
		usesTLS, reason = false, fmt.Errorf("its TLS handshake: %w", untried)
		reply, untried = o.migrateTo(replica, false)
	}
	isAnswered := client.MigrateRefused.In(reply) || reply == "OK"
	switch {
	case untried != nil:
		return untried, nil
	case isAnswered, reason != nil && client.MigrateUnanswered.In(reply):
		return reason, nil
	case !client.Code("IOERR").In(reply):
		return fmt.Errorf("%s answers MIGRATE with %s", o.Node, reply), nil
	case usesTLS:
		return nil, fmt.Errorf("%s cannot connect to %s: open that port to it in the firewall, and have each side trust "+
			"the other's certificate", o.Node, replica)
	}
	return nil, fmt.Errorf("%s cannot connect to %s: open that port to it in the firewall", o.Node, replica)
}

// migrateTo returns the reply to a MIGRATE that changes nothing. What that needs lasts only for one transaction, so
// that no client sees it, and a task that dies leaves nothing behind.
func (o oldServer) migrateTo(replica *remote.Node, usesTLS bool) (reply string, err error) {
	var before, after [][]string
	if usesTLS { // Outside a cluster, this directive concerns only MIGRATE.
		was, known, err := o.Directive("tls-cluster")
		if !known {
			return "", cmp.Or(err, errors.New("the server lacks tls-cluster"))
		}
		before, after = [][]string{{"CONFIG", "SET", "tls-cluster", "yes"}}, [][]string{{"CONFIG", "SET", "tls-cluster", was}}
	}
	key, isFound := o.smallKey()
	if !isFound {
		key = reachKey
		before, after = append(before, []string{"SET", key, ""}), append(after, []string{"DEL", key})
	}
	migrate := []string{"MIGRATE", replica.Target.Host, strconv.Itoa(replica.Target.Port), key, "0", reachWaitMs, "COPY"}
	replies, err := transact(o.Node, append(append(before, migrate), after...))
	if err != nil {
		return "", err
	}
	for _, v := range replies[:len(before)] {
		if v.IsError() {
			return "", errors.New(v.Str)
		}
	}
	return replies[len(before)].Str, nil
}

// smallKey looks for a key that spares the server a write, and is not about to expire.
func (o oldServer) smallKey() (key string, isFound bool) {
	const lifeMinMs = 5000
	for range reachKeyTries {
		v, err := o.Repeatable("RANDOMKEY")
		if err != nil || v.Str == "" {
			break
		}
		size, _ := o.Repeatable("MEMORY", "USAGE", v.Str) // A refusal leaves 0.
		life, _ := o.Repeatable("PTTL", v.Str)
		if size.Int > 0 && size.Int <= reachKeyBytesMax && (life.Int == -1 || life.Int > lifeMinMs) {
			return v.Str, true
		}
	}
	return "", false
}

// transact runs commands as one transaction, and returns a reply for each.
func transact(n *remote.Node, commands [][]string) ([]resp.Value, error) {
	if err := n.Order("MULTI"); err != nil {
		return nil, err
	}
	for _, command := range commands {
		if _, err := n.Exchange(command...); err != nil {
			n.Close() // That discards the transaction.
			return nil, err
		}
	}
	v, err := n.Exchange("EXEC")
	if err != nil || len(v.Elems) != len(commands) {
		n.Close()
		return nil, cmp.Or(err, fmt.Errorf("%s has not run a transaction", n))
	}
	return v.Elems, nil
}
