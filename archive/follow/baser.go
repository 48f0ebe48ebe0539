package follow

import (
	"context"
	"time"

	"valkey/internal/backoff"
)

const (
	keeperTick = 100 * time.Millisecond
	// A base comes early if the stream since the last is logFactor times its size and at least logBytesMin, but not
	// within baseSecondsMin.
	logFactor      = 4
	logBytesMin    = 256 << 20
	baseSecondsMin = 3600
	// basePauseMax is the longest wait after a failed base. Each attempt costs a replica a snapshot.
	basePauseMax = 30 * time.Minute
	// repairPause is the least time between the first two bases that repair a chain. It then doubles, since a place
	// that spoils them all must not keep the replicas busy.
	repairPause = 10 * time.Second
)

// baser takes the bases of a chain.
type baser struct {
	*keeper
	// failures counts the attempts since the last success, and repairs the bases since the last regular one.
	failures, repairs int
	retryAt, storedAt time.Time
}

func (k *baser) run(ctx context.Context) {
	basing := trouble{log: k.log, what: "Taking a base"}
	for ; ctx.Err() == nil; pause(ctx, keeperTick) {
		isRepair := k.progress.needsRepair.Load()
		if !k.isDue(isRepair) {
			continue
		}
		err := k.takeBase(ctx)
		basing.note(err)
		switch {
		case err != nil:
			k.retryAt = time.Now().Add(backoff.After(k.failures, retryPause, basePauseMax))
			k.failures++
		case isRepair:
			k.failures = 0
			k.repairs++
			k.storedAt = time.Now()
		default:
			k.failures, k.repairs = 0, 0
		}
	}
}

func (k *baser) isDue(isRepair bool) bool {
	p := k.progress
	last, tail, cluster := p.base.Load(), p.tail(), p.cluster.Load()
	switch {
	case !p.isAudited.Load() || !p.hasBegun.Load() || cluster == nil || time.Now().Before(k.retryAt):
		return false
	case isRepair:
		return k.repairs == 0 || time.Since(k.storedAt) >= backoff.After(k.repairs-1, repairPause, k.BaseEvery)
	case last == nil, last.Cluster != *cluster && *cluster != "":
		return true
	case last.Recipients != k.Recipients.Fingerprint(), last.KeepSeconds != k.keepSeconds,
		last.EverySeconds != seconds(k.BaseEvery): // The next archiver learns these from the description.
		return true
	}
	age := tail.Second - last.Second
	return age >= seconds(k.BaseEvery) ||
		age >= baseSecondsMin && tail.Written-last.Offset > max(logFactor*last.Bytes, logBytesMin)
}

func seconds(d time.Duration) int64 { return int64(d / time.Second) }
