package tasks

import (
	"cmp"
	"context"

	"valkey/cli/preflight"
	"valkey/cli/report"
)

// addScripts adds the step that copies the cached scripts, which replication does not carry.
func (t *goBack) addScripts() {
	if _, err := t.fleet.primary.Repeatable("SCRIPT", "CACHED"); err != nil {
		t.plan.include(preflight.ScriptsLeft(t.fleet.primary, t.old.Node))
		return
	}
	t.plan.add(t.copyScripts, "copy the cached scripts")
}

// copyScripts fails only if it is interrupted, since most libraries load a missing script again.
func (t *goBack) copyScripts(ctx context.Context) error {
	primary, missed := t.fleet.primary, 0
	names, first := primary.Repeatable("SCRIPT", "CACHED")
	for i, name := range names.Elems {
		if ctx.Err() != nil {
			return report.ErrInterrupted
		}
		text, err := primary.Repeatable("SCRIPT", "SHOW", name.Str)
		if err == nil {
			err = t.old.Order("SCRIPT", "LOAD", text.Str)
		}
		if err != nil {
			first = cmp.Or(first, err)
			missed++
		}
		if primary.Suspect || t.old.Suspect { // Each further script would cost a timeout.
			missed += len(names.Elems) - i - 1
			break
		}
	}
	if first != nil {
		t.ui.Say("Note: %d of the cached scripts stay behind, so EVALSHA gets NOSCRIPT once: %v", missed, first)
	}
	return nil
}
