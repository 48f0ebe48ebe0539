package follow

import (
	"context"
	"errors"
	"slices"
	"time"

	"valkey/archive/catalog"
)

const (
	// The newest stretch is read again before Options.CheckEvery while that is cheap: after a second for each of its
	// objects and each cheapBytes, but not within rereadPauseMin.
	cheapBytes     = 4 << 10
	rereadPauseMin = 30 * time.Second

	// settleTime is more than the minute for which NFS may serve an old listing.
	settleTime = 90 * time.Second
	// failurePauseMax is the longest wait after a failure to read back or to merge.
	failurePauseMax = time.Hour
	// formerListPause is the time between two listings of the chains that have ended.
	formerListPause = time.Hour
)

// prover does the slow work on a chain and its past: it reads back what is kept, and merges past hours.
type prover struct {
	*keeper
	// merged has the hours that need no more work.
	merged           map[chainHour]bool
	reading, merging trouble
	mergeAt          time.Time
	// former is the result of findFormer at formerAt, when the labels in formerOf were living.
	former   []catalog.Stretch
	formerAt time.Time
	formerOf []string
}

type chainHour struct{ chain, hour string }

func newProver(k *keeper) *prover {
	return &prover{
		keeper: k, merged: map[chainHour]bool{},
		reading: trouble{log: k.log, what: "Reading the archive back"},
		merging: trouble{log: k.log, what: "Merging segments"},
	}
}

func (p *prover) run(ctx context.Context) {
	var seen *catalog.Base
	var dueAt time.Time
	for ; ctx.Err() == nil; pause(ctx, keeperTick) {
		base := p.progress.base.Load()
		if base == nil || base == seen && time.Now().Before(dueAt) {
			continue
		}
		var err error
		seen = base
		dueAt, err = p.step(ctx)
		p.reading.note(err)
		if err != nil {
			dueAt = p.reading.nextAttempt()
		}
	}
}

// nextAttempt returns when a costly activity that has failed is repeated.
func (t *trouble) nextAttempt() time.Time {
	return time.Now().Add(min(5*retryPause+time.Since(t.since), failurePauseMax))
}

// step reads back the newest stretch that is due, and merges one hour. It returns when there is more to do.
func (p *prover) step(ctx context.Context) (dueAt time.Time, err error) {
	dueAt = time.Now().Add(failurePauseMax)
	own, kept, err := p.window(ctx)
	if err != nil {
		return dueAt, err
	}
	checker := catalog.Checker{Pace: func(bytes int) { p.pace(ctx, bytes) }, Checksum: p.sums.of}
	added := map[stretchID]proof{}
	for i, s := range kept {
		if !time.Now().Before(p.dueAt(s, i == 0)) {
			began := time.Now()
			found, err := checker.ReadBack(ctx, s)
			if err == nil && len(found.Faults) > 0 { // The stretch may have expired meanwhile.
				p.formerAt = time.Time{}
				own, kept, err = p.window(ctx)
			}
			if err != nil {
				return dueAt, err
			}
			added[idOf(s)] = proof{Proof: found, at: began}
			break
		}
	}
	if p.health.update(added, kept) {
		p.progress.wantsAudit.Store(true)
	}
	for i, s := range kept {
		dueAt = earlier(dueAt, p.dueAt(s, i == 0))
	}
	if p.Merges && p.mergeOne(ctx, own, checker) {
		dueAt = earlier(dueAt, p.mergeAt)
	}
	return dueAt, nil
}

// window returns the stretches of the chain and its ancestors, and then those together with the former ones.
func (p *prover) window(ctx context.Context) (own, kept []catalog.Stretch, err error) {
	all, c, err := p.open(ctx)
	if c == nil {
		return nil, nil, err
	}
	own, _ = c.Window(p.keepSeconds)
	living := p.living()
	if time.Since(p.formerAt) >= min(p.CheckEvery, formerListPause) || !slices.Equal(living, p.formerOf) {
		p.former, p.formerAt, p.formerOf = p.findFormer(ctx, all, c, living), time.Now(), living
	}
	kept = slices.Clone(own)
	for _, s := range p.former { // They may be an hour old, and the window may have grown since.
		if !slices.ContainsFunc(own, func(other catalog.Stretch) bool { return idOf(other) == idOf(s) }) {
			kept = append(kept, s)
		}
	}
	return own, kept, nil
}

// findFormer lists the removed shards too, if this is the first of the living ones.
func (p *prover) findFormer(
	ctx context.Context, all *catalog.Catalog, c *catalog.Chain, living []string,
) []catalog.Stretch {
	if (catalog.Line{c}).Cluster() != "" && len(living) > 0 && living[0] == c.Label {
		for _, other := range slices.Clone(all.Unlisted) {
			if !slices.Contains(living, other.Label) {
				// It may be another fleet's, which this archiver need not be able to read.
				_ = all.Add(ctx, func(label string) bool { return label == other.Label })
			}
		}
	}
	return c.FormerStretches(p.keepSeconds)
}

func earlier(a, b time.Time) time.Time { return slices.MinFunc([]time.Time{a, b}, time.Time.Compare) }

func (p *prover) dueAt(s catalog.Stretch, isNewest bool) time.Time {
	last, wait := p.health.proofOf(s), p.CheckEvery
	if isNewest {
		wait = min(wait, max(time.Duration(last.Objects+last.Bytes/cheapBytes)*time.Second, rereadPauseMin))
	}
	if len(last.Faults) > 0 { // The place may only have had a bad moment.
		wait = min(wait, max(last.at.Sub(last.faultySince), rereadPauseMin))
	}
	return last.at.Add(wait)
}

// mergeOne merges the newest hour that may need it, and reports whether there was one.
func (p *prover) mergeOne(ctx context.Context, kept []catalog.Stretch, checker catalog.Checker) bool {
	m := catalog.Merger{Checker: checker, Writer: p.id, Settle: func() { pause(ctx, settleTime) }}
	done := map[chainHour]bool{} // This forgets the hours that have expired.
	for _, s := range kept {
		for _, hour := range slices.Backward(s.PastHours()) {
			key := chainHour{s.Chain.Name, hour}
			done[key] = true
			if p.merged[key] {
				continue
			}
			if time.Now().Before(p.mergeAt) {
				return true
			}
			deleted, err := m.Merge(ctx, s.Chain, hour)
			p.merging.note(err)
			// No later hour is begun after a refusal, so a place that forbids deletion stores only one twice.
			if _, isFaulty := errors.AsType[*catalog.ObjectError](err); err != nil && !isFaulty {
				p.mergeAt = p.merging.nextAttempt()
				return true
			}
			p.merged[key] = true
			if deleted > 0 {
				return true
			}
		}
	}
	p.merged = done
	return false
}
