package replay

import (
	"cmp"
	"context"
	"math"
	"slices"
	"strings"

	"valkey/archive/catalog"
)

// Users returns an ACL file with the users at the chosen time.
func (r *Reader) Users(ctx context.Context, c *Choice) (string, error) {
	if c.isLatest && c.targets[0].goal == c.targets[0].chain.Latest() {
		return r.users(ctx, c, math.MaxInt64, func(t target) *catalog.Chain { return t.chain })
	}
	return r.users(ctx, c, c.Second, func(t target) *catalog.Chain { return t.chain })
}

// NewestUsers returns an ACL file with the last users of the chosen fleet, which has no password that was revoked.
func (r *Reader) NewestUsers(ctx context.Context, c *Choice) (string, error) {
	lines := r.Catalog.Lines()
	return r.users(ctx, c, math.MaxInt64, func(t target) *catalog.Chain {
		return lines[slices.IndexFunc(lines, func(l catalog.Line) bool { return slices.Contains(l, t.line[0]) })][0]
	})
}

// users joins the users of the shards that lasted longest. If they define a name differently, the first counts.
func (r *Reader) users(ctx context.Context, c *Choice, second int64, of func(target) *catalog.Chain) (string, error) {
	end := func(t target) int64 { return min(of(t).Latest().Second, second) }
	last := end(slices.MaxFunc(c.targets, func(a, b target) int { return cmp.Compare(end(a), end(b)) }))
	var lines []string
	for _, t := range c.targets {
		if end(t) < last-idleSecondsMax {
			continue
		}
		stored, err := of(t).UsersAt(ctx, second)
		if err != nil {
			return "", err
		}
		text, err := r.readUsers(ctx, of(t), stored)
		if err != nil {
			return "", err
		}
		lines = slices.AppendSeq(lines, strings.Lines(text))
	}
	byName := func(a, b string) int { return slices.Compare(subject(a), subject(b)) }
	slices.SortStableFunc(lines, byName) // This also puts roles before users.
	return strings.Join(slices.CompactFunc(lines, func(a, b string) bool { return byName(a, b) == 0 }), ""), nil
}

// subject returns the first words of an ACL line: "user" or "role", and the name.
func subject(line string) []string {
	words := strings.SplitN(line, " ", 3)
	return words[:min(len(words), 2)]
}
