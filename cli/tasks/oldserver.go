package tasks

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"valkey/cli/remote"
	"valkey/cli/retry"
	"valkey/cli/sentinels"
)

// oldServer is the server of Redis or Valkey that a fleet moves from. Its methods are all that a task changes there,
// apart from users.
type oldServer struct{ *remote.Node }

// checkOwnsPrimary keeps a task from changing the old server as if it were the fleet's.
func (f *fleet) checkOwnsPrimary() error {
	if sentinels.FollowsOld(f.record) {
		return retry.Finalf("%s still follows the old server %s, which this task would change: run cut-over first. "+
			"Until then, valkey_config or CONFIG SET on each server changes the fleet's settings", f.name, f.record.Addr())
	}
	return nil
}

// loginDirectives returns the directives with which a replica logs in.
func (o oldServer) loginDirectives() []string {
	if o.Target.TLS {
		return []string{"masteruser", "masterauth", "tls-replication"}
	}
	return []string{"masteruser", "masterauth"}
}

// hasLoginOf reports whether the server would log in to a primary as example does.
func (o oldServer) hasLoginOf(example *remote.Node) (bool, error) {
	for _, name := range o.loginDirectives() {
		wanted, _, err := example.Directive(name)
		found, _, otherErr := o.Directive(name)
		if err = cmp.Or(err, otherErr); err != nil || found != wanted {
			return false, err
		}
	}
	return true, nil
}

// prepareToFollow gives the server the login of the fleet's replicas, and has it refuse writes as a replica.
func (o oldServer) prepareToFollow(example *remote.Node) error {
	for _, name := range o.loginDirectives() {
		value, _, err := example.Directive(name)
		if err == nil {
			err = o.Order("CONFIG", "SET", name, value)
		}
		if err != nil {
			return err
		}
	}
	return o.Order("CONFIG", "SET", "replica-read-only", "yes")
}

// release closes the clients of a server that has handed over, and ends its pause. The sentinels do the same, but in a
// transaction that fails as a whole if CONFIG is renamed.
func (o oldServer) release() error {
	for _, kind := range []string{"normal", "pubsub"} {
		if err := o.Order("CLIENT", "KILL", "TYPE", kind); err != nil {
			return err
		}
	}
	return o.Order("CLIENT", "UNPAUSE")
}

// detach makes the server a replica of nothing, so that it keeps its data and refuses writes.
func (o oldServer) detach() error { return o.Order("REPLICAOF", "127.0.0.1", "0") }

// refuseReads has a detached server and its replicas refuse reads, since their data is frozen. The replicas' links
// are closed, which would otherwise count as up for a minute.
func (o oldServer) refuseReads(replicas oldReplicas) error {
	failures := slices.Clone(replicas.failures)
	for _, n := range append([]*remote.Node{o.Node}, replicas.usable...) {
		err := n.Order("CONFIG", "SET", "replica-serve-stale-data", "no")
		if err == nil {
			err = n.Order("CLIENT", "KILL", "TYPE", "replica")
		}
		if err == nil && n.Info["config_file"] != "" {
			err = n.Order("CONFIG", "REWRITE")
		}
		failures = append(failures, err)
	}
	return errors.Join(failures...)
}

// learnPassword lets the server log in to the fleet with a new password, and the fleet to it. A server without a
// password stays so.
func (o oldServer) learnPassword(user, password string) error {
	account, err := o.Record("ACL", "GETUSER", user)
	if err == nil && len(account) > 0 && !strings.Contains(account["flags"], "nopass") {
		err = o.Order("ACL", "SETUSER", user, ">"+password)
	}
	if err == nil {
		err = o.Order("CONFIG", "SET", "masterauth", password)
	}
	if err != nil {
		return err
	}
	return saveUsers(o.Node)
}

// tellOldServer returns the step that keeps the way back open. The old server may be gone, so a failure stops nothing.
func (t *rotation) tellOldServer(f *fleet, user, password string) step {
	return step{text: "add the new password on the old server", run: func(context.Context) error {
		n, err := t.dir.serverAt(f.record["move-from"])
		if err == nil {
			err = oldServer{n}.learnPassword(user, password)
		}
		if err != nil {
			t.ui.Say("Note: go-back needs the new password on the old server, so add it there by hand: %v", err)
		}
		return nil
	}}
}
