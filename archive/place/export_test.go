package place

import (
	"context"
	"net/url"
	"time"
)

// HedgeAfter shortens the time after which a silent listing gets a second request.
func HedgeAfter(p Place, d time.Duration) { p.(*bucket).hedgeAfter = d }

// URLOf returns where the requests for an object go. It sends none if the region is known.
func URLOf(ctx context.Context, p Place, name string) (*url.URL, error) {
	b := p.(*bucket)
	return b.core().PresignedGetObject(ctx, b.name, b.prefix+name, time.Minute, nil)
}
