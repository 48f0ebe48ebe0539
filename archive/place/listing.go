package place

import (
	"bufio"
	"context"
	"errors"
	"io"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/minio/minio-go/v7"
)

func (b *bucket) List(ctx context.Context, folder string) ([]Entry, error) {
	if err := checkFolderName(folder); err != nil {
		return nil, err
	}
	options := minio.ListObjectsOptions{Prefix: b.prefix, FetchOwner: new(false)}
	if folder != "" {
		options.Prefix += folder + "/"
	}
	var entries []Entry
	err := b.retry(ctx, func() error {
		l := b.listHedged(ctx, options)
		// A listing fails only between pages, so the next attempt goes on from there.
		entries, options.StartAfter = append(entries, l.entries...), l.lastKey
		return l.err
	})
	if err != nil {
		return nil, b.explain("list", folder, err)
	}
	slices.SortFunc(entries, func(x, y Entry) int { return strings.Compare(x.Name, y.Name) })
	// Some services repeat a folder on the next page.
	return slices.Compact(entries), nil
}

// listing is the outcome of one attempt.
type listing struct {
	entries []Entry
	lastKey string
	err     error
}

// errSlowListing is final unless outages are waited out, since other requests have been tried all along.
var errSlowListing = errors.New("the service has answered no listing for five minutes")

// listHedged gives one listing listingSilenceMax. Silence may also mean that its request is lost, so ordinary listings
// run beside it from silenceMax on, and the first to succeed counts.
func (b *bucket) listHedged(ctx context.Context, options minio.ListObjectsOptions) listing {
	var hedging sync.WaitGroup
	defer hedging.Wait()
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	var hedged *listing
	hedging.Go(func() { // The goroutine ends with ctx.
		for wait := b.hedgeAfter; hedged == nil; wait = time.Second {
			select {
			case <-ctx.Done():
				return
			case <-time.After(wait):
			}
			if b.tell != nil {
				b.tell(errSilent)
			}
			if l := b.listOnce(ctx, options); l.err == nil {
				hedged = &l
			}
		}
		stop()
	})
	l := b.listOnce(withPatience(ctx, listingSilenceMax), options)
	stop()
	hedging.Wait()
	if hedged != nil {
		return *hedged
	}
	if errors.Is(l.err, errSilent) {
		l.err = errSlowListing
	}
	return l
}

func (b *bucket) listOnce(ctx context.Context, options minio.ListObjectsOptions) listing {
	l := listing{lastKey: options.StartAfter}
	for object := range b.core().ListObjectsIter(ctx, b.name, options) {
		if object.Err != nil {
			l.err = object.Err
			return l
		}
		l.lastKey = max(l.lastKey, object.Key)
		name, isFolder := strings.CutSuffix(strings.TrimPrefix(object.Key, options.Prefix), "/")
		if !isHidden(name) {
			l.entries = append(l.entries, Entry{Name: name, Bytes: object.Size, IsFolder: isFolder})
		}
	}
	l.err = ctx.Err() // A listing that is cancelled just ends.
	return l
}

// listingCheck fails a listing that is answered with success and a page of errors, as by a proxy. The library would
// take that for an empty folder.
type listingCheck struct{ next http.RoundTripper }

var errorPage = regexp.MustCompile(`(?i)^\s*(<\?xml[^>]*>)?\s*<(!doctype|html|error)\b`)

func (c listingCheck) RoundTrip(request *http.Request) (*http.Response, error) {
	response, err := c.next.RoundTrip(request)
	if err != nil || response.StatusCode != http.StatusOK || !request.URL.Query().Has("list-type") {
		return response, err
	}
	const headBytes = 128
	body := bufio.NewReader(response.Body)
	head, err := body.Peek(headBytes)
	if errorPage.Match(head) {
		err = errors.New("the service has answered a listing with a page of errors")
	}
	if err != nil && !errors.Is(err, io.EOF) {
		_ = response.Body.Close()
		return nil, err
	}
	response.Body = struct {
		io.Reader
		io.Closer
	}{body, response.Body}
	return response, nil
}
