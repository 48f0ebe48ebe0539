package place_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"net/http"
	"net/http/httptest"
	"runtime"
	"sync/atomic"
	"testing"

	"valkey/archive/place"
	"valkey/testenv"
	"valkey/testenv/fakes3"
)

// intercept opens a bucket whose requests all go to serve, which may pass them on to the service.
func intercept(
	t *testing.T, serve func(w http.ResponseWriter, r *http.Request, service http.Handler),
) (place.Place, *fakes3.Server) {
	t.Helper()
	server := fakes3.Start(t, fakes3.Options{Wrap: func(service http.Handler) http.Handler {
		return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { serve(w, r, service) })
	}})
	setEnv(t, server.Env()...)
	return open(t, inBucket), server
}

func TestPutIsOnePlainRequest(t *testing.T) {
	p, server := intercept(t, func(w http.ResponseWriter, r *http.Request, service http.Handler) {
		if r.Header.Get("Content-MD5") == "" || r.Header.Get("If-None-Match") != "" || r.ContentLength != 100 {
			t.Errorf("the request has %v", r.Header)
		}
		service.ServeHTTP(w, r)
	})
	must(t, p.Put(t.Context(), "a", section(noise(100))))
	if n := server.Requests(); n != 1 {
		t.Errorf("it took %d requests", n)
	}
}

func TestPutWhoseAnswerIsLostOverwritesNothing(t *testing.T) {
	p, _ := intercept(t, func(w http.ResponseWriter, r *http.Request, service http.Handler) {
		if r.Method == http.MethodPut {
			service.ServeHTTP(httptest.NewRecorder(), r)
			panic(http.ErrAbortHandler)
		}
		service.ServeHTTP(w, r)
	})
	must(t, p.Put(t.Context(), "a", section(noise(100))))
	wantObject(t, p, "a", noise(100))
}

func TestFakeS3RecordsAnOverwrite(t *testing.T) {
	server, err := fakes3.New(fakes3.Options{})
	must(t, err)
	defer server.Close()
	setEnv(t, server.Env()...)
	for _, name := range []string{"a", "b", "a"} {
		must(t, open(t, inBucket).Put(t.Context(), name, section(noise(1))))
	}
	if got := fmt.Sprint(server.Overwritten()); got != "[a]" {
		t.Errorf("it has recorded %s", got)
	}
}

func TestPutIsRepeatedAfterAnOutage(t *testing.T) {
	server := fakes3.Start(t, fakes3.Options{})
	setEnv(t, server.Env()...)
	p := open(t, inBucket)
	server.SetOutage(fakes3.Hanging)
	ctx, cancel := context.WithCancel(t.Context())
	result := make(chan error, 1)
	go func() { result <- p.Put(ctx, "a", section(noise(9))) }()
	testenv.Eventually(t, testenv.Patience, "the request arrives", func() bool { return server.Requests() > 0 })
	cancel()
	wantError(t, <-result, "canceled")
	server.SetOutage(fakes3.Refusing)
	wantError(t, p.Put(t.Context(), "a", section(noise(9))), "cannot store s3://archive/a")
	server.SetOutage(fakes3.None)
	must(t, p.Put(t.Context(), "a", section(noise(9))))
	wantObject(t, p, "a", noise(9))
}

func TestPartsAreNotBufferedAndGoWithAFailedUpload(t *testing.T) {
	var isAborted atomic.Bool
	p, _ := intercept(t, func(w http.ResponseWriter, r *http.Request, service http.Handler) {
		isAborted.Store(r.Method == http.MethodDelete)
		switch r.URL.Query().Get("partNumber") {
		case "1":
			_, _ = io.Copy(io.Discard, r.Body)
		case "2":
			w.WriteHeader(http.StatusForbidden)
		default:
			service.ServeHTTP(w, r)
		}
	})
	content := section(make([]byte, largeBytes))
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	wantError(t, p.Put(t.Context(), "a", content), "AccessDenied")
	runtime.ReadMemStats(&after)
	if bytes := after.TotalAlloc - before.TotalAlloc; bytes > 2<<20 || !isAborted.Load() {
		t.Errorf("allocated %d bytes; aborted: %t", bytes, isAborted.Load())
	}
}

func TestGetResumes(t *testing.T) {
	var ignoresRanges atomic.Bool
	p, _ := intercept(t, func(w http.ResponseWriter, r *http.Request, service http.Handler) {
		if ignoresRanges.Load() {
			r.Header.Del("Range")
		}
		whole := httptest.NewRecorder()
		service.ServeHTTP(whole, r)
		maps.Copy(w.Header(), whole.Header())
		w.WriteHeader(whole.Code)
		_, _ = w.Write(whole.Body.Next(1000))
	})
	must(t, p.Put(t.Context(), "a", section(noise(5500))))
	wantObject(t, p, "a", noise(5500))
	ignoresRanges.Store(true)
	_, err := read(t.Context(), p, "a")
	wantError(t, err, "unexpected EOF")
}

func TestParallelGetsKeepTheirConnections(t *testing.T) {
	const readers = 32
	server := fakes3.Start(t, fakes3.Options{})
	setEnv(t, server.Env()...)
	p := open(t, inBucket)
	must(t, p.Put(t.Context(), "a", section(noise(100))))
	for range 3 {
		var objects []io.ReadCloser
		for range readers {
			object, err := p.Get(t.Context(), "a")
			must(t, err)
			objects = append(objects, object)
		}
		for _, object := range objects {
			_, err := io.ReadAll(object)
			must(t, errors.Join(err, object.Close()))
		}
	}
	if n := server.Connections(); n >= 2*readers {
		t.Errorf("%d readers have used %d connections", readers, n)
	}
}

func TestMissingBucketIsNeitherEmptyNorAMissingObject(t *testing.T) {
	setEnv(t, fakes3.Start(t, fakes3.Options{}).Env()...)
	p := open(t, "s3://other")
	_, preparing := p.Prepare(t.Context())
	_, getting := p.Get(t.Context(), "a")
	for _, err := range []error{preparing, getting, p.Delete(t.Context(), []string{"a"})} {
		wantError(t, err, "NoSuchBucket")
		if errors.Is(err, fs.ErrNotExist) {
			t.Errorf("%v passes for a missing object", err)
		}
	}
}
