package place

import (
	"context"
	"crypto/tls"
	"errors"
	"math/rand/v2"
	"net/http"
	"time"

	"github.com/minio/minio-go/v7"

	"valkey/internal/backoff"
)

// WaitOutOutages makes p repeat a failing request for OutageMax, and call tell before each further attempt. It is for a
// reader, which would otherwise lose all that it has replayed. Any goroutine may call tell. It must precede all
// requests.
func WaitOutOutages(p Place, tell func(failure error)) {
	if b, ok := p.(*bucket); ok {
		b.tell = tell
	}
}

// retry rides out the single failures that are normal for S3, and outages too after [WaitOutOutages].
func (b *bucket) retry(ctx context.Context, try func() error) error {
	pause := firstPause
	var failedAt time.Time
	for attempt := 1; ; attempt++ {
		// The library does not always report that its context has ended.
		if err := ctx.Err(); err != nil {
			return err
		}
		region := b.service.Load().region
		err := try()
		refusal, isRefusal := errors.AsType[minio.ErrorResponse](err)
		if err == nil || isRefusal {
			b.hasAnswered.Store(true)
		}
		if attempt == 1 && err != nil {
			failedAt = time.Now()
		}
		// An endpoint that has never answered may be misspelled, so it fails fast.
		waitsOut := err != nil && b.tell != nil && b.hasAnswered.Load() && time.Since(failedAt) < OutageMax
		switch {
		case err == nil:
			return nil
		case attempt < attemptsMax && isMisdirected(refusal, region):
			if err := b.connect(refusal.Region); err != nil {
				return err
			}
			continue
		case !isTransient(err), (attempt >= attemptsMax || errors.Is(err, errSlowListing)) && !waitsOut:
			return err
		case b.tell != nil && time.Since(failedAt) >= quietMax, b.tell != nil && errors.Is(err, errSilent):
			b.tell(err)
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(pause/2 + rand.N(pause)): // Parallel downloads must not return in one burst.
			pause = backoff.Next(pause, firstPause, pauseMax)
		}
	}
}

// isMisdirected reports whether the bucket is in another region than the one that was asked.
func isMisdirected(refusal minio.ErrorResponse, asked string) bool {
	isAboutRegion := refusal.StatusCode == http.StatusMovedPermanently ||
		refusal.Code == minio.AuthorizationHeaderMalformed || refusal.Code == minio.InvalidRegion ||
		refusal.Code == "IllegalLocationConstraintException"
	return isAboutRegion && refusal.Region != "" && refusal.Region != asked
}

func isTransient(err error) bool {
	refusal, isRefusal := errors.AsType[minio.ErrorResponse](err)
	if !isRefusal {
		_, isUntrusted := errors.AsType[*tls.CertificateVerificationError](err)
		return !isUntrusted && !errors.Is(err, errOtherContent) && !errors.Is(err, errOtherRest)
	}
	switch refusal.Code {
	case "BadDigest", "InternalError", "RequestTimeout", "SlowDown", "KMS.ThrottlingException", "ThrottlingException":
		return true
	}
	status := refusal.StatusCode
	return status >= http.StatusInternalServerError || status == http.StatusTooManyRequests ||
		status == http.StatusRequestTimeout
}
