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
		return r.users(ctx, c.targets, math.MaxInt64)
	}
	return r.users(ctx, c.targets, c.Second)
}

// NewestUsers returns an ACL file with the last users of the chosen fleet, which has no password that was revoked. The
// fleet may have gone on in another line, as after FORCE, or with other shards.
func (r *Reader) NewestUsers(ctx context.Context, c *Choice) (string, error) {
	all := r.Catalog.Lines()
	var chosen []catalog.Line
	for _, t := range c.targets {
		i := slices.IndexFunc(all, func(l catalog.Line) bool { return slices.Contains(l, t.line[0]) })
		chosen = append(chosen, all[i])
	}
	isOtherShard := func(l catalog.Line) bool { return c.shards == nil && l[0].Label != c.targets[0].chain.Label }
	return r.users(ctx, lastOfEachName(slices.DeleteFunc(r.Catalog.Fleet(chosen...), isOtherShard)), math.MaxInt64)
}

// users joins the users of the shards that lasted longest. If they define a name differently, the first counts.
func (r *Reader) users(ctx context.Context, shards []target, second int64) (string, error) {
	end := func(t target) int64 { return min(t.chain.Latest().Second, second) }
	last := end(slices.MaxFunc(shards, func(a, b target) int { return cmp.Compare(end(a), end(b)) }))
	var lines []string
	for _, t := range shards {
		if end(t) < last-idleSecondsMax {
			continue
		}
		stored, err := t.chain.UsersAt(ctx, second)
		if err != nil {
			return "", err
		}
		text, err := r.readUsers(ctx, t.chain, stored)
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
