package ledger

import (
	"slices"

	"valkey/protocol/shardlist"
)

// whatShard is the [Decision.What] of a Members record.
const whatShard = "shard"

// Members records which shard of a strict cluster the primary's fleet is, and its servers. A cluster consists of the
// primaries whose shards have its ID.
//
// Like [Task], the record needs no level, so that upgrading a cluster does not rule out a downgrade. A snapshot holds
// it as a decision in the primary's history, which is never trimmed away. No other record may depend on it. A sentinel
// that has missed it under an older release proposes it again.
type Members struct {
	Ref
	// Shard is zero if the fleet is no longer a shard. Its text has at most MembersBytesMax bytes.
	Shard shardlist.Shard
}

func (r *Members) code(c *codec) {
	c.ref(&r.Ref)
	text := r.Shard.String()
	c.text(&text)
	if c.reading {
		var err error
		r.Shard, err = shardlist.ParseShard(text)
		c.bad = c.bad || err != nil
	}
}

func (r *Members) apply(l *Ledger, e *entry) error {
	p, err := l.open(e, r.Ref)
	if err != nil {
		return err
	}
	next := p.clone()
	next.Shard = r.Shard
	l.forgetDecision(r.Name, whatShard)
	l.note(e, r, p.Addr, next, whatShard, r.Shard.String())
	if p.Shard.Cluster() != next.Shard.Cluster() {
		l.bequeathPorts(e, r.Name)
	}
	return nil
}

func isAboutShard(d Decision) bool { return d.What == whatShard }

// shardIn returns what a primary's history holds of its last Members record.
func shardIn(history []Decision) (shardlist.Shard, error) {
	if i := slices.IndexFunc(history, isAboutShard); i >= 0 {
		return shardlist.ParseShard(history[i].Detail)
	}
	return shardlist.Shard{}, nil
}
