package follow

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"slices"
	"time"

	"github.com/rs/zerolog"

	"valkey/archive/catalog"
	"valkey/archive/object"
	"valkey/cli/sentinels"
)

const (
	keeperTick = 100 * time.Millisecond
	// auditPeriod is how often the chain is listed, to find holes and what has expired.
	auditPeriod = 15 * time.Minute
	// glancePeriod is how often one request shows whether the last base is still there.
	glancePeriod = 10 * time.Second
	// A base comes early if the stream since the last is logFactor times its size and at least logBytesMin, but not
	// within baseSecondsMin.
	logFactor      = 4
	logBytesMin    = 256 << 20
	baseSecondsMin = 3600
	// basePauseMax is the longest wait after a failed base. Each attempt costs a replica a snapshot.
	basePauseMax = 30 * time.Minute
)

// keeper looks after one chain, beside its stream: it takes bases, looks for holes, and deletes what has expired.
type keeper struct {
	*archiver
	group    *sentinels.Group
	log      zerolog.Logger
	chain    string
	progress *progress

	// base is the last base that leads to the chain's tail, or nil. isKnown is set once the place has confirmed that.
	base    *catalog.Base
	isKnown bool
	// failures counts the attempts at a base since the last success.
	failures int
	// verified is the last base that was read back.
	verified object.Base
}

func newKeeper(f *follower, c *chain) *keeper {
	return &keeper{
		archiver: f.archiver, group: f.group, log: f.log.With().Str("chain", c.name).Logger(), chain: c.name,
		progress: c.progress, isKnown: c.last.History == "",
	}
}

func (k *keeper) run(ctx context.Context) {
	basing, auditing := trouble{log: k.log, what: "Taking a base"}, trouble{log: k.log, what: "Checking the archive"}
	var baseAt, auditAt, glanceAt time.Time
	for ; ctx.Err() == nil; pause(ctx, keeperTick) {
		switch {
		case k.needsBase() && time.Now().After(baseAt):
			err := k.takeBase(ctx)
			basing.note(err)
			if err == nil {
				k.failures, auditAt = 0, time.Time{}
				continue
			}
			baseAt = time.Now().Add(min(retryPause<<min(k.failures, 16), basePauseMax))
			k.failures++
		case (k.base != nil || !k.isKnown) && time.Now().After(auditAt):
			auditing.note(k.audit(ctx))
			auditAt = time.Now().Add(min(auditPeriod, k.Keep))
			if !k.isKnown {
				auditAt = time.Now().Add(retryPause)
			}
		case k.base != nil && time.Now().After(glanceAt):
			glanceAt = time.Now().Add(glancePeriod)
			if k.hasLostBase(ctx) {
				auditAt = time.Time{}
			}
		}
	}
}

func (k *keeper) hasLostBase(ctx context.Context) bool {
	description, err := k.Place.Get(ctx, k.base.DescriptionName(k.chain))
	if err == nil {
		_, _ = io.Copy(io.Discard, description) // This keeps the connection open.
		_ = description.Close()
	}
	return errors.Is(err, fs.ErrNotExist)
}

func (k *keeper) needsBase() bool {
	b, tail, cluster := k.base, k.progress.tail(), k.progress.cluster.Load()
	switch {
	case !k.isKnown || !k.progress.hasBegun.Load() || cluster == nil:
		return false
	case b == nil, b.Recipients != k.Recipients.Fingerprint(), b.Cluster != *cluster && *cluster != "":
		return true
	}
	age := tail.Second - b.Second
	return age >= int64(k.BaseEvery.Seconds()) ||
		age >= baseSecondsMin && tail.Written-b.Offset > max(logFactor*b.Bytes, logBytesMin)
}

func (k *keeper) setBase(b *catalog.Base) {
	k.base, k.isKnown = b, true
	if b == nil {
		k.progress.baseSecond.Store(0)
	} else {
		k.progress.baseSecond.CompareAndSwap(0, b.Second)
	}
}

// audit checks that the place has a base and all segments after it, and then deletes what has expired.
func (k *keeper) audit(ctx context.Context) error {
	stored := k.progress.tail().End
	all, err := catalog.Open(ctx, k.Place, k.group.Name())
	if err != nil {
		return err
	}
	i := slices.IndexFunc(all.Chains, func(c *catalog.Chain) bool { return c.Name == k.chain })
	if i >= 0 && len(all.Chains[i].Bases) > 0 {
		c := all.Chains[i]
		survey, err := c.Survey(ctx, c.LastBase().Second)
		if err != nil {
			return err
		}
		if n := len(survey.Spans); n > 0 && survey.Spans[n-1].End >= stored {
			k.setBase(c.LastBase())
			k.expire(ctx, c)
			return nil
		}
	}
	k.log.Warn().Msg("The archive lacks a base or a segment of this chain, so a new base is taken")
	k.setBase(nil)
	k.progress.wantsUsers.Store(true)
	return nil
}

func (k *keeper) expire(ctx context.Context, c *catalog.Chain) {
	e, err := c.Expiry(ctx, int64(k.Keep.Seconds()))
	if e != nil && e.Anchor.Base != k.verified {
		err = e.Verify(ctx)
	}
	if e != nil && err == nil {
		k.verified = e.Anchor.Base
		err = e.Delete(ctx)
	}
	if err != nil && ctx.Err() == nil {
		k.log.Warn().Err(err).Msg("Expired objects stay for now")
	} else if err == nil && e != nil && e.Deleted > 0 {
		k.log.Info().Int("objects", e.Deleted).Time("before", time.Unix(e.Anchor.Second, 0)).Msg("Deleted what has expired")
	}
}
