package tasks

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"valkey/cli/remote"
	"valkey/cli/sentinels"
)

// helloSilenceMin is how long a sentinel must have sent no hello to count as gone. A living one sends one every 2 s.
const helloSilenceMin = 6 * time.Second

// forgetRetired makes the sentinels forget the dead servers and sentinels that the command line does not list. SENTINEL
// RESET forgets the listed ones too, so the task first waits until those answer, and lets each sentinel rediscover them
// before it resets the next.
func (a *automation) forgetRetired(ctx context.Context) (string, error) {
	if len(a.declared) == 0 {
		return "", errors.New("--servers must list the servers that stay")
	}
	var all []*automation
	if err := a.wait.settle(ctx, func() (err error) {
		_, all, err = a.byFleet()
		return err
	}); err != nil {
		return "", err
	}
	if i := slices.IndexFunc(all, func(one *automation) bool { return len(one.declared) == 0 }); i >= 0 {
		return "", fmt.Errorf("--servers lists no server of %s: list those of all shards, or choose one with "+
			"--primary-name", all[i].name)
	}
	var forgotten []string
	for _, one := range all {
		atSentinels, err := one.forgetAtSentinels(ctx)
		if err != nil {
			return "", err
		}
		onBus, err := one.forgetOnBus(ctx)
		if err != nil {
			return "", err
		}
		forgotten = slices.Concat(forgotten, atSentinels, onBus)
	}
	slices.Sort(forgotten)
	switch list := strings.Join(slices.Compact(forgotten), ", "); {
	case list == "":
		return nothingToDo("the sentinels know no retired server or sentinel"), nil
	case a.opts.dryRun:
		return "Dry run: the sentinels would forget " + list + ".", nil
	default:
		return "The sentinels have forgotten " + list + ".", nil
	}
}

// forgetAtSentinels makes each sentinel forget the retired instances of one primary, and returns their addresses.
func (a *automation) forgetAtSentinels(ctx context.Context) (forgotten []string, err error) {
	for _, s := range a.dir.sentinels {
		var gone []sentinels.Row
		if err := a.wait.until(ctx, func() (err error) {
			gone, err = a.retiredAt(s)
			return err
		}); err != nil {
			return nil, err
		}
		for _, row := range gone {
			forgotten = append(forgotten, row.Addr())
		}
		if len(gone) == 0 || a.opts.dryRun {
			continue
		}
		if err := a.wait.until(ctx, func() error { return a.forget(s, gone) }); err != nil {
			return nil, err
		}
		if err := a.wait.until(ctx, func() error { return a.checkKnowsAll(s) }); err != nil {
			return nil, err
		}
	}
	return forgotten, nil
}

// retiredAt returns the records of the instances that sentinel s should forget, or an error if that cannot be decided
// yet.
func (a *automation) retiredAt(s *remote.Node) ([]sentinels.Row, error) {
	v, err := viewOf(s, a.name)
	if err != nil {
		return nil, err
	}
	if v.record["flags"] != "master" { // A retired primary is listed as a replica once it has been replaced.
		return nil, fmt.Errorf("%s sees the primary as %s", s, v.record["flags"])
	}
	answers := func(row sentinels.Row) bool { return !sentinels.Unreachable(row) }
	gone := slices.DeleteFunc(slices.Concat(v.replicaRows, v.peerRows), answers)
	if len(gone) == 0 {
		return nil, nil
	}
	if err := a.checkKnowsAll(s); err != nil {
		return nil, err
	}
	primary := a.dir.server(v.record)
	if err := primary.Refresh(); err != nil {
		return nil, err
	}
	for _, row := range gone {
		if showsLife(row, primary) {
			return nil, fmt.Errorf("%s does not reach %s, which may still run", s, row.Addr())
		}
	}
	return gone, nil
}

// showsLife reports whether an unreachable instance may be alive, like a new one whose name does not resolve yet.
func showsLife(row sentinels.Row, primary *remote.Node) bool {
	if !strings.Contains(row["flags"], "s_down") {
		return true
	}
	if strings.Contains(row["flags"], "sentinel") {
		return row.Int("last-hello-message") < helloSilenceMin.Milliseconds()
	}
	return slices.ContainsFunc(primary.Info.Replicas(), func(r sentinels.Row) bool { return r.Addr() == row.Addr() })
}

func (a *automation) forget(s *remote.Node, gone []sentinels.Row) error {
	members, err := s.Repeatable("SENTINEL", "QUORUM", "MEMBERS")
	if err != nil && remote.Refusal(err) == "" { // Valkey's sentinels have no group, and refuse this.
		return err
	}
	for _, member := range sentinels.Rows(members) {
		if !slices.ContainsFunc(gone, func(row sentinels.Row) bool { return row["runid"] == member["id"] }) {
			continue
		}
		if err := s.Order("SENTINEL", "QUORUM", "REMOVE", member["id"]); err != nil {
			return err
		}
	}
	literal := strings.NewReplacer(`\`, `\\`, "*", `\*`, "?", `\?`, "[", `\[`) // RESET takes a pattern.
	return s.Order("SENTINEL", "RESET", literal.Replace(a.name))
}
