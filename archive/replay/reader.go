// Package replay reads an archive: it lists and verifies it, and turns a time into a dump.
package replay

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"valkey/archive/catalog"
	"valkey/archive/object"
	"valkey/cli/manual"
	"valkey/cli/report"
	"valkey/configs"
	"valkey/server"
	"valkey/server/aof"
	"valkey/server/persist"
	"valkey/store"
	"valkey/store/kinds"
	"valkey/store/rdb"
)

// Reader reads one archive, and tells the operator what it does.
type Reader struct {
	Catalog *catalog.Catalog
	Keys    object.Identities
	// Renames are the rename-command lines of the archived servers.
	Renames []configs.Rename
	// SkipsUnknown leaves out the commands and values that a replay does not know.
	SkipsUnknown bool
	Guard        *Guard
	UI           *report.Console
}

// quiet returns a reader like r that prints nothing.
func (r *Reader) quiet() *Reader {
	q := *r
	q.UI = r.UI.Quiet()
	return &q
}

// KnownCommands returns the names that a replay can run, in lower case.
func KnownCommands(renames []configs.Rename) (map[string]bool, error) {
	table, err := server.RecoveryCommands()
	if err != nil {
		return nil, err
	}
	known := map[string]bool{}
	for _, d := range table.Commands() {
		known[strings.ToLower(d.Name)] = true
	}
	for _, r := range renames {
		known[strings.ToLower(r.To)] = true
	}
	return known, nil
}

// KnownKinds returns the types of values that a replay can hold.
func KnownKinds() (*store.Kinds, error) {
	all, err := store.NewKinds(kinds.All())
	return &all, err
}

// replay runs a plan, and saves the keys in a dump, unless that is "".
func (r *Reader) replay(ctx context.Context, p *catalog.Plan, keys []byte, dump string) (persist.Recovered, error) {
	got, err := server.Recover(persist.Recovery{
		Stream: stream{r, ctx, p}, Point: aof.Point{Unix: p.Goal.Time()}, Keys: keys, Dump: dump,
		SkipsUnknown: r.SkipsUnknown,
	}, manual.Version, r.Renames...)
	const skip = "What a C module has written cannot be restored, and --skip-modules leaves that out"
	switch _, isUnsupported := errors.AsType[*rdb.UnsupportedError](err); {
	case isUnsupported:
		err = fmt.Errorf("%w\n%s", err, skip)
	case err != nil && strings.Contains(strings.ToLower(err.Error()), "unknown command"):
		err = fmt.Errorf("%w\nIf the servers have renamed it, add --rename-command OLD=NEW. %s", err, skip)
	case err == nil && len(got.Skipped) > 0:
		r.UI.Say("Warning: these are left out, as --skip-modules asks: %s.", strings.Join(got.Skipped, ", "))
	}
	return got, err
}

// recover writes the dump of a target. If an object is unusable, it tries the way from an earlier base.
func (r *Reader) recover(ctx context.Context, t target, keys []byte, dump string) (got persist.Recovered, err error) {
	var cause string
	for {
		p, err := t.chain.Plan(ctx, t.goal)
		if err == nil {
			r.UI.Say("Replaying %s from its base of %s (%s), with %s.", t.chain.Name, aof.FormatTime(p.Base.Second),
				report.Count(p.Base.Keys, "key"), report.Count(len(p.Pieces), "segment"))
			got, err = r.replay(ctx, p, keys, dump)
		}
		if err == nil {
			r.warnOf(p)
			return got, nil
		}
		if gap, isGap := errors.AsType[*catalog.GapError](err); isGap {
			reason := gap.Reason
			if len(t.chain.Faults) > 0 && cause == "" {
				reason += "; " + t.chain.Faults[0].Error()
			}
			return got, r.unreachable(ctx, t.line, t.goal.Time(), cmp.Or(cause, reason))
		}
		cause = cmp.Or(cause, err.Error())
		if err := r.exclude(ctx, t, p, err); err != nil {
			return got, err
		}
	}
}

func (r *Reader) warnOf(p *catalog.Plan) {
	for _, fault := range p.Chain.Faults {
		r.UI.Say("Warning: %v. The dump does without it.", fault)
	}
	if p.IsAlone {
		r.UI.Say("Warning: only the base is left of that second, so its last writes may be missing.")
	}
}

// exclude takes the object that has made a plan fail out of use. If no key opens its base, the same goes for all bases
// with those recipients.
func (r *Reader) exclude(ctx context.Context, t target, p *catalog.Plan, failure error) error {
	if err := t.chain.Exclude(ctx, failure); err != nil {
		return err
	}
	fault, _ := errors.AsType[*catalog.ObjectError](failure)
	if p == nil || !errors.Is(failure, object.ErrKey) || fault.Name != p.Base.DumpName(t.chain.Name) {
		return nil
	}
	for _, c := range t.line {
		for _, b := range c.Bases {
			err := c.Describe(ctx, b)
			if err == nil && b.Recipients == p.Base.Recipients {
				err = &catalog.ObjectError{Name: b.DumpName(c.Name), Err: object.ErrKey}
			}
			if err := c.Exclude(ctx, err); err != nil {
				return err
			}
		}
	}
	if !slices.ContainsFunc(t.line, func(c *catalog.Chain) bool { return len(c.Bases) > 0 }) {
		return fmt.Errorf("%w\nAll other times need that key too", failure)
	}
	return nil
}

// unreachable returns the error for a second that cannot be restored, with the nearest that the chains do have.
func (r *Reader) unreachable(ctx context.Context, chains []*catalog.Chain, second int64, reason string) error {
	var before, after int64
	for _, c := range chains {
		survey, err := c.Survey(ctx, 0)
		if err != nil {
			return err
		}
		for _, s := range survey.Spans {
			if last := min(s.Last, second-1); s.First <= last {
				before = max(before, last)
			}
			if first := max(s.First, second+1); first <= s.Last && (after == 0 || first < after) {
				after = first
			}
		}
	}
	advice := "No other time of " + chains[0].Label + " can be restored either"
	switch {
	case before != 0 && after != 0:
		advice = fmt.Sprintf("The nearest good times are %s and %s", aof.FormatTime(before), aof.FormatTime(after))
	case before != 0 || after != 0:
		advice = "The nearest good time is " + aof.FormatTime(max(before, after))
	}
	return fmt.Errorf("cannot restore %s: %s\n%s", aof.FormatTime(second), reason, advice)
}

func (r *Reader) readUsers(ctx context.Context, c *catalog.Chain, u object.Users) (text string, err error) {
	err = r.Catalog.Unpack(ctx, u.Name(c.Name), r.Keys, func(content *bufio.Reader) (err error) {
		text, err = object.ReadUsers(content)
		return err
	})
	return text, err
}
