package tasks

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"

	"valkey/cli/preflight"
	"valkey/cli/remote"
	"valkey/cli/sentinels"
)

// A primary hands over only to an address that a replica has announced, and then connects there. Behind a published
// port or NAT, the old server announces another address than the one that the fleet reaches it at. So it announces
// the fleet's for the time of the task.

// isListedBy reports whether the last INFO of primary has the server online at the address that the fleet uses.
func (o oldServer) isListedBy(primary *remote.Node) bool {
	names, _ := net.DefaultResolver.LookupHost(context.Background(), o.Target.Host) // Then only the spelling counts.
	return slices.ContainsFunc(primary.Followers(), func(row sentinels.Row) bool {
		return row.Int("port") == int64(o.Target.Port) && (row["ip"] == o.Target.Host || slices.Contains(names, row["ip"]))
	})
}

// planAddress says if the old server will have to announce another address, and requires that it can.
func (t *goBack) planAddress() {
	if !isLinked(t.old.Node) || t.old.isListedBy(t.fleet.primary) {
		return
	}
	address := t.old.Target.Address()
	if err := errors.Join(preflight.Refuses(t.old.Node, "CONFIG", "SET", "replica-announce-port", "0"),
		preflight.Refuses(t.old.Node, "CLIENT", "KILL", "TYPE", "master")); err != nil {
		t.plan.require(fmt.Errorf("the old server must announce %s for the hand-over, so set its replica-announce-ip and "+
			"replica-announce-port: %w", address, err))
		return
	}
	t.plan.note("the old server announces another address than %s, and will announce that one until the hand-over", address)
}

// announce has the linked old server connect again, and announce the address that the fleet uses.
func (t *goBack) announce(ctx context.Context) error {
	old, primary := t.old, t.fleet.primary
	if old.isListedBy(primary) {
		return nil
	}
	if err := old.prepareToFollow(primary); err != nil { // Its link may have outlived its password.
		return err
	}
	for name, value := range map[string]string{
		"replica-announce-ip": old.Target.Host, "replica-announce-port": strconv.Itoa(old.Target.Port),
	} {
		was, _, err := old.Directive(name)
		if err == nil {
			err = old.Order("CONFIG", "SET", name, value)
		}
		if err != nil {
			return err
		}
		t.formerAddress[name] = was
	}
	if err := old.Order("CLIENT", "KILL", "TYPE", "master"); err != nil {
		return err
	}
	return t.wait.settle(ctx, func() error {
		if err := primary.Refresh(); err != nil {
			return err
		}
		if err := t.fleet.checkReplica(old.Node); err != nil || old.isListedBy(primary) {
			return err
		}
		return fmt.Errorf("%s does not list %s", primary, old.Node)
	})
}

// restoreAddress undoes announce, since the old side's own servers and sentinels may need the former address.
func (t *goBack) restoreAddress() {
	var failures []error
	for name, was := range t.formerAddress {
		failures = append(failures, t.old.Order("CONFIG", "SET", name, was))
	}
	if len(t.formerAddress) > 0 && t.old.Info["config_file"] != "" {
		failures = append(failures, t.old.Order("CONFIG", "REWRITE"))
	}
	if err := errors.Join(failures...); err != nil {
		t.ui.Say("Note: the old server may keep a replica-announce-ip and replica-announce-port of this task: %v", err)
	}
	clear(t.formerAddress)
}
