package place_test

import (
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"valkey/archive/place"
)

func refuse(w http.ResponseWriter, status int, code string) {
	w.WriteHeader(status)
	fmt.Fprintf(w, "<Error><Code>%s</Code><Message>Refused.</Message></Error>", code)
}

func TestOnlyAReaderWaitsOutThrottling(t *testing.T) {
	var refusals, told atomic.Int64
	p, _ := intercept(t, func(w http.ResponseWriter, r *http.Request, service http.Handler) {
		if refusals.Add(-1) >= 0 {
			refuse(w, http.StatusServiceUnavailable, "SlowDown")
		} else {
			service.ServeHTTP(w, r)
		}
	})
	must(t, p.Put(t.Context(), "a", section([]byte("content"))))
	refusals.Store(6)
	_, err := read(t.Context(), p, "a")
	wantError(t, err, "SlowDown")

	place.WaitOutOutages(p, func(error) { told.Add(1) })
	refusals.Store(6)
	wantObject(t, p, "a", []byte("content"))
	if told.Load() == 0 {
		t.Error("the user has not heard of the wait")
	}
}

func TestReaderDoesNotWaitForAWrongAddress(t *testing.T) {
	p, service := intercept(t, nil)
	service.Close()
	place.WaitOutOutages(p, func(error) {})
	_, err := p.List(t.Context(), "")
	wantError(t, err, "refused")
}

func TestRequestsFollowTheBucketToItsRegion(t *testing.T) {
	p, _ := intercept(t, func(w http.ResponseWriter, r *http.Request, service http.Handler) {
		if strings.Contains(r.Header.Get("Authorization"), "/far-west/") {
			service.ServeHTTP(w, r)
			return
		}
		w.Header().Set("X-Amz-Bucket-Region", "far-west")
		refuse(w, http.StatusMovedPermanently, "PermanentRedirect")
	})
	must(t, p.Put(t.Context(), "a", section(nil)))
	wantList(t, p, "", place.Entry{Name: "a"})
}

func TestColdObjectIsUnreadableButExpiredKeysAreNot(t *testing.T) {
	p, _ := intercept(t, func(w http.ResponseWriter, r *http.Request, _ http.Handler) {
		refuse(w, http.StatusForbidden, r.URL.Path[strings.LastIndex(r.URL.Path, "/")+1:])
	})
	for code, want := range map[string]bool{"InvalidObjectState": true, "KMS.Disabled": true, "ExpiredToken": false} {
		if _, err := p.Get(t.Context(), code); errors.Is(err, place.ErrUnreadable) != want {
			t.Errorf("%s gives %v", code, err)
		}
	}
}

func TestGetResumesWithoutRanges(t *testing.T) {
	content := noise(100_000)
	var gets atomic.Int64
	p, _ := intercept(t, func(w http.ResponseWriter, _ *http.Request, _ http.Handler) {
		w.Header().Set("Content-Length", fmt.Sprint(len(content)))
		w.Header().Set("Last-Modified", "Mon, 04 Jan 2027 00:00:00 GMT")
		_, _ = w.Write(content[:min(40_000*int(gets.Add(1)), len(content))]) // The reader notices a failure.
	})
	wantObject(t, p, "a", content)
}

func TestListingOutlastsALostRequestAndAPageOfErrors(t *testing.T) {
	var listings atomic.Int64
	p, _ := intercept(t, func(w http.ResponseWriter, r *http.Request, service http.Handler) {
		if !r.URL.Query().Has("list-type") {
			service.ServeHTTP(w, r)
			return
		}
		switch listings.Add(1) {
		case 1:
			fmt.Fprint(w, "<html><body>Back soon</body></html>")
		case 2:
			<-r.Context().Done()
		default:
			service.ServeHTTP(w, r)
		}
	})
	place.HedgeAfter(p, 100*time.Millisecond)
	must(t, p.Put(t.Context(), "a", section(nil)))
	wantList(t, p, "", place.Entry{Name: "a"})
}
