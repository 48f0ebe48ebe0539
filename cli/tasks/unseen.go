package tasks

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"valkey/cli/remote"
)

// findUnseen adds to t.unseen the watched primaries that refuse the task's login. If every primary in chosen refuses
// it, the password is wrong, and findUnseen fails.
func (t *rolling) findUnseen(watched, chosen []string) error {
	var refusals []error
	for _, name := range watched {
		f, err := t.dir.locate(name)
		if err != nil {
			return err
		}
		if refused, ok := errors.AsType[remote.LoginError](f.primary.Order("PING")); ok {
			t.unseen = append(t.unseen, name)
			if slices.Contains(chosen, name) {
				refusals = append(refusals, refused)
			}
		}
	}
	if len(refusals) == len(chosen) {
		return refusals[0]
	}
	return nil
}

func (t *rolling) noteUnseen(p *plan) {
	for _, f := range t.fleets {
		if slices.Contains(t.unseen, f.name) {
			p.note("%s refuses the login, so the sentinels judge its health, and its lag and settings are not checked", f.name)
		}
	}
}

// look is like survey. If the fleet's servers refuse the task's login (t.unseen), it relies on the sentinels instead.
// They must have seen each replica linked to its primary since the operator's last command ended.
func (t *rolling) look(name string) (*fleet, error) {
	if !slices.Contains(t.unseen, name) {
		return survey(t.dir, name, policy{})
	}
	sinceMs := time.Since(t.commandEnded).Milliseconds()
	f, err := t.dir.locate(name)
	if err != nil {
		return nil, err
	}
	for _, row := range f.replicaRows {
		if row["master-link-status"] != "ok" || row.Int("info-refresh") > sinceMs {
			return nil, fmt.Errorf("%s has yet to see %s follow its primary", f.asked, row.Addr())
		}
	}
	return f, remote.Each(t.dir.sentinels, func(s *remote.Node) error { return checkSentinel(t.dir, f, s, policy{}) })
}
