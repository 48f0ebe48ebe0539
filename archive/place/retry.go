package place

import (
	"context"
	"crypto/tls"
	"errors"
	"net/http"
	"time"

	"github.com/minio/minio-go/v7"
)

// retry rides out the single failures that are normal for S3. Waiting for the end of an outage is the caller's job.
func retry(ctx context.Context, try func() error) error {
	pause := firstPause
	for attempt := 1; ; attempt++ {
		// The library does not always report that its context has ended.
		if err := ctx.Err(); err != nil {
			return err
		}
		err := try()
		if err == nil || attempt == attemptsMax || !isTransient(err) {
			return err
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(pause):
			pause *= 2
		}
	}
}

func isTransient(err error) bool {
	refusal, isRefusal := errors.AsType[minio.ErrorResponse](err)
	if !isRefusal {
		_, isUntrusted := errors.AsType[*tls.CertificateVerificationError](err)
		return !isUntrusted && !errors.Is(err, errOtherContent)
	}
	switch refusal.Code {
	case "BadDigest", "InternalError", "RequestTimeout", "SlowDown":
		return true
	}
	status := refusal.StatusCode
	return status >= http.StatusInternalServerError || status == http.StatusTooManyRequests ||
		status == http.StatusRequestTimeout
}
