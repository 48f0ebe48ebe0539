package follow

import (
	"context"
	"sync"

	"github.com/rs/zerolog"

	"valkey/archive/catalog"
	"valkey/cli/sentinels"
)

// keeper is what the three jobs beside a chain's stream share. Each has a goroutine, so that none waits for another:
// a base may wait for room that only the audit can free, and reading back may take hours.
type keeper struct {
	*archiver
	group    *sentinels.Group
	log      zerolog.Logger
	chain    string
	progress *progress
	health   *health
	sums     *checksums
	// keepSeconds is the retention in force.
	keepSeconds int64
	// descent relates the chain to earlier ones while it has no base.
	descent catalog.Descent
}

func (k *keeper) run(ctx context.Context) {
	var jobs sync.WaitGroup
	jobs.Go(func() { (&baser{keeper: k}).run(ctx) }) // Both goroutines end with ctx.
	jobs.Go(func() { newProver(k).run(ctx) })
	(&auditor{keeper: k}).run(ctx)
	jobs.Wait()
}

// open lists the primary's chains. own is nil if the place has nothing of this one.
func (k *keeper) open(ctx context.Context) (all *catalog.Catalog, own *catalog.Chain, err error) {
	if all, err = catalog.Open(ctx, k.Place, k.group.Name()); err != nil {
		return nil, nil, err
	}
	return all, all.Chain(k.chain), nil
}
