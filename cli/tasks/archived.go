package tasks

import (
	"cmp"
	"context"

	"valkey/cli/dumps"
	"valkey/cli/manual"
)

// Archived is what valkey-archive adds to the dump that it has restore take.
type Archived struct {
	// Name stands for the dump in messages.
	Name string
	// Users is an ACL file, or "".
	Users string
}

// RestoreOptions describes the options of restore.
func RestoreOptions() []manual.Term {
	i, _ := withSentinel.Find([]string{"restore"})
	return withSentinel.Pages()[i].Options[0].Terms
}

// CheckRestore finds out early whether a restore with these options could begin, as its dump may take long to make.
// isWhole is false if it would restore only some keys.
func CheckRestore(ctx context.Context, options []string, shell Shell) (isWhole bool, err error) {
	set := settings{timeout: timeoutDefault, maxStall: stallDefault}
	if _, err := withSentinel.Parse(&set, append([]string{"restore", "FILE"}, options...), shell.Out); err != nil {
		return false, err
	}
	r := newRunner(shell, set)
	defer r.close()
	if _, err := choosePlaces(r, "FILE", ".rdb"); err != nil {
		return false, err
	}
	if !set.dryRun && !shell.Terminal {
		if err := r.ui.Confirm(ctx, continueQuestion); err != nil {
			return false, err
		}
	}
	r.opts.dryRun = true // It takes no lease.
	_, err = findRestoreTarget(ctx, r)
	return !set.restoresKeys(), err
}

// openBackup opens the FILE of a restore.
func (r *runner) openBackup(ctx context.Context, name, scratch string) (*dumps.Backup, error) {
	b, err := r.files.OpenBackup(ctx, name, scratch)
	if err == nil {
		b.Name = cmp.Or(r.shell.Archived.Name, b.Name)
	}
	return b, err
}
