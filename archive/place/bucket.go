package place

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io/fs"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/minio/minio-go/v7"
)

// bucket keeps objects in S3. It uses the library's single requests, which buffer nothing.
type bucket struct {
	endpoint *url.URL
	options  minio.Options
	service  atomic.Pointer[service]
	name     string
	// prefix is empty, or ends with a slash.
	prefix string
	// doubtful has the keys whose upload has begun, and is not known to have succeeded.
	doubtful sync.Map

	// tell is nil without [WaitOutOutages].
	tell        func(error)
	hasAnswered atomic.Bool
	// hedgeAfter is silenceMax, except in tests.
	hedgeAfter time.Duration
}

// service is a client for one region, or for "" if the library is to ask for that.
type service struct {
	core   *minio.Core
	region string
}

func (b *bucket) core() *minio.Core { return b.service.Load().core }

// connect directs all later requests to a region.
func (b *bucket) connect(region string) error {
	options := b.options
	options.Region = region
	core, err := minio.NewCore(b.endpoint.Host, &options)
	if err != nil {
		return fmt.Errorf("cannot use the S3 endpoint: %w", err)
	}
	// As in Amazon's tools. Private endpoints of a VPC may not serve the dual-stack names.
	core.SetS3EnableDualstack(strings.EqualFold(os.Getenv("AWS_USE_DUALSTACK_ENDPOINT"), "true"))
	b.service.Store(&service{core, region})
	return nil
}

func (b *bucket) String() string { return b.address("") }

func (b *bucket) address(name string) string {
	return strings.TrimSuffix("s3://"+b.name+"/"+b.prefix+name, "/")
}

// explain adds the action and its object to an error, if there is one.
func (b *bucket) explain(action, name string, err error) error {
	switch refusal := minio.ToErrorResponse(err); {
	case err == nil:
		return nil
	case refusal.Code == minio.NoSuchKey:
		err = fs.ErrNotExist
	case action == "read" && isWithheld(refusal):
		return fmt.Errorf("%w: %s answers %s: %w", ErrUnreadable, b.endpoint.Host, refusal.Code, err)
	case refusal.Code != "":
		err = fmt.Errorf("%s answers %s: %w%s", b.endpoint.Host, refusal.Code, err, adviceOn(refusal))
	}
	return fmt.Errorf("cannot %s %s: %w", action, b.address(name), err)
}

// isWithheld reports whether the refusal of a GET may be about that object alone.
func isWithheld(refusal minio.ErrorResponse) bool {
	return refusal.Code == "InvalidObjectState" || refusal.Code == minio.AccessDenied ||
		strings.HasPrefix(refusal.Code, "KMS.") && !isTransient(refusal)
}

func adviceOn(refusal minio.ErrorResponse) string {
	switch {
	case refusal.StatusCode == http.StatusMovedPermanently, refusal.Code == minio.AuthorizationHeaderMalformed:
		return " (give the bucket's region with --s3-region or AWS_REGION)"
	case refusal.Code == "PathStyleDomainForbidden", refusal.Code == "SecondLevelDomainForbidden":
		return " (add --s3-addressing virtual, or set AWS_S3_ADDRESSING_STYLE=virtual)"
	}
	return ""
}

// Prepare checks that the bucket can be read. The id comes from the address, since writers could not agree on a stored
// one without a conditional PUT.
func (b *bucket) Prepare(ctx context.Context) (string, error) {
	if _, err := b.List(ctx, ""); err != nil {
		return "", err
	}
	sum := sha256.Sum256([]byte(strings.ToLower(b.core().EndpointURL().Host) + " " + b.String()))
	return hex.EncodeToString(sum[:idBytes]), nil
}

func (b *bucket) Delete(ctx context.Context, names []string) error {
	if err := checkNames(names...); err != nil {
		return err
	}
	for batch := range slices.Chunk(names, deletionsMax) {
		if err := b.retry(ctx, func() error { return b.deleteBatch(ctx, batch) }); err != nil {
			return err
		}
	}
	return nil
}

func (b *bucket) deleteBatch(ctx context.Context, names []string) error {
	objects := make(chan minio.ObjectInfo, len(names))
	for _, name := range names {
		objects <- minio.ObjectInfo{Key: b.prefix + name}
	}
	close(objects)
	var first error
	// The library's goroutines end only when all results are taken.
	for failure := range b.core().RemoveObjects(ctx, b.name, objects, minio.RemoveObjectsOptions{}) {
		if first == nil && minio.ToErrorResponse(failure.Err).Code != minio.NoSuchKey {
			first = b.explain("delete", strings.TrimPrefix(failure.ObjectName, b.prefix), failure.Err)
		}
	}
	if first != nil {
		return first
	}
	return ctx.Err()
}
