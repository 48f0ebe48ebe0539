package follow

import (
	"context"
	"errors"
	"time"

	"github.com/rs/zerolog"
)

// trouble logs the failures of one repeated activity, ever more rarely, and its recovery.
type trouble struct {
	log  zerolog.Logger
	what string
	// since and toldAt are zero while all is well.
	since, toldAt time.Time
}

const (
	retryPause  = time.Second
	reminderMax = 5 * time.Minute
)

func (t *trouble) note(err error) {
	switch now := time.Now(); {
	case errors.Is(err, context.Canceled):
	case err == nil && !t.since.IsZero():
		t.log.Info().Stringer("after", now.Sub(t.since).Round(100*time.Millisecond)).Msg(t.what + " works again")
		t.since, t.toldAt = time.Time{}, time.Time{}
	case err != nil && now.Sub(t.toldAt) > min(t.toldAt.Sub(t.since)+3*retryPause, reminderMax):
		t.log.Warn().Err(err).Msg(t.what + " has failed, and will be tried again")
		if t.since.IsZero() {
			t.since = now
		}
		t.toldAt = now
	}
}

// retry calls try until it succeeds. It fails only if ctx ends.
func (t *trouble) retry(ctx context.Context, try func() error) error {
	for ; ctx.Err() == nil; pause(ctx, retryPause) {
		err := try()
		t.note(err)
		if err == nil {
			return nil
		}
	}
	return ctx.Err()
}

func pause(ctx context.Context, d time.Duration) {
	select {
	case <-ctx.Done():
	case <-time.After(d):
	}
}
