package tasks

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"

	"valkey/cli/preflight"
	"valkey/cli/remote"
	"valkey/cli/sentinels"
)

// A primary hands over only to an address that a replica has announced, and then connects there. Behind a published
// port or NAT, the old server announces another address than the one that the fleet reaches it at. So it announces
// the fleet's for the time of the task. For that time it also gets a priority, without which no sentinel promotes it.

// isListedBy reports whether the last INFO of primary has the server online at the address that the fleet uses.
func (o oldServer) isListedBy(primary *remote.Node) bool {
	names, _ := net.DefaultResolver.LookupHost(context.Background(), o.Target.Host) // Then only the spelling counts.
	return slices.ContainsFunc(primary.Followers(), func(row sentinels.Row) bool {
		return row.Int("port") == int64(o.Target.Port) && (row["ip"] == o.Target.Host || slices.Contains(names, row["ip"]))
	})
}

// planTarget says if the old server will need a priority or another address, and requires that it takes those.
func (t *goBack) planTarget() {
	if t.old.Info["slave_priority"] == "0" {
		t.plan.note("the old server has replica-priority 0, and will have %s until the hand-over", usualPriority)
		t.plan.require(preflight.Refuses(t.old.Node, "CONFIG", "SET", "replica-priority", usualPriority))
	}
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
	t.plan.note("the old server announces another address than %s, and will announce that until the hand-over", address)
}

// makeTarget lets the sentinels and the primary hand over to the linked old server.
func (t *goBack) makeTarget(ctx context.Context) error {
	if t.old.Info["slave_priority"] == "0" {
		if err := t.setForTask("replica-priority", usualPriority); err != nil {
			return err
		}
	}
	return t.announce(ctx)
}

// setForTask changes a directive of the old server until restoreSettings.
func (t *goBack) setForTask(name, value string) error {
	was, _, err := t.old.Directive(name)
	if err != nil {
		return err
	}
	t.formerSettings[name] = was
	return t.old.Order("CONFIG", "SET", name, value)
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
	if err := errors.Join(t.setForTask("replica-announce-ip", old.Target.Host),
		t.setForTask("replica-announce-port", strconv.Itoa(old.Target.Port))); err != nil {
		return err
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

// restoreSettings undoes setForTask, since the old side's own servers and sentinels may need the former values.
func (t *goBack) restoreSettings() {
	var failures []error
	for name, was := range t.formerSettings {
		failures = append(failures, t.old.Order("CONFIG", "SET", name, was))
	}
	if len(t.formerSettings) > 0 && t.old.Info["config_file"] != "" {
		failures = append(failures, t.old.Order("CONFIG", "REWRITE"))
	}
	if err := errors.Join(failures...); err != nil {
		t.ui.Say("Note: the old server may keep this task's %s: %v",
			strings.Join(slices.Sorted(maps.Keys(t.formerSettings)), ", "), err)
	}
	clear(t.formerSettings)
}
