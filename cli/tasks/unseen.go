package tasks

import (
	"errors"
	"fmt"
	"slices"
	"time"
)

// findUnseen notes the primaries that have another password than the task. A password that fits none of the chosen
// ones is wrong.
func (t *rolling) findUnseen(watched, chosen []string) error {
	var refusals []error
	for _, name := range watched {
		f, err := t.locate(name)
		if err != nil {
			return err
		}
		if refused, ok := errors.AsType[loginError](f.primary.order("PING")); ok {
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

// look is survey, or for an unseen fleet what the sentinels have heard of it since the last command.
func (t *rolling) look(name string) (*fleet, error) {
	if !slices.Contains(t.unseen, name) {
		return t.survey(name)
	}
	sinceMs := time.Since(t.commandEnded).Milliseconds()
	f, err := t.locate(name)
	if err != nil {
		return nil, err
	}
	for _, row := range f.replicaRows {
		if row["master-link-status"] != "ok" || row.Int("info-refresh") > sinceMs {
			return nil, fmt.Errorf("%s has yet to see %s follow its primary", f.asked, row.Addr())
		}
	}
	return f, each(t.sentinels, func(s *node) error { return t.checkSentinel(f, s) })
}
