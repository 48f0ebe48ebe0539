// Package fakes3 runs an S3 service with one bucket inside a test or a benchmark. It checks no signature.
package fakes3

import (
	"io"
	"net"
	"net/http"
	"sync/atomic"
	"testing"
	"time"

	"github.com/johannesboyne/gofakes3"
)

// Bucket is the name of the bucket.
const Bucket = "archive"

// Credentials is the content of a credentials file for the service.
const Credentials = "[default]\naws_access_key_id = tester\naws_secret_access_key = testing\n"

// Outage is a way in which the service fails.
type Outage int32

const (
	// None is no outage.
	None Outage = iota
	// Refusing closes the connection of each request.
	Refusing
	// Hanging never answers a request, even once the outage is over.
	Hanging
)

// Options say where the service runs.
type Options struct {
	// Folder keeps the objects' content, which is otherwise in memory. Parts are in memory until their upload ends.
	Folder string
	// Listener takes the place of a free port on loopback.
	Listener net.Listener
	// Wrap lets a test watch or disturb single requests.
	Wrap func(http.Handler) http.Handler
}

// Server is a running service. Any goroutine may use it.
type Server struct {
	// URL is the endpoint.
	URL string

	http                         *http.Server
	s3                           http.Handler
	objects                      *objects
	outage                       atomic.Int32
	delay, requests, connections atomic.Int64
}

// Start runs a service until the test ends, and fails the test if an object was overwritten.
func Start(t testing.TB, o Options) *Server {
	t.Helper()
	s, err := New(o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		s.Close()
		if keys := s.Overwritten(); len(keys) > 0 {
			t.Errorf("objects were overwritten: %q", keys)
		}
	})
	return s
}

// New runs a service until Close.
func New(o Options) (*Server, error) {
	stored, err := newObjects(o.Folder)
	if err != nil {
		return nil, err
	}
	listener := o.Listener
	if listener == nil {
		listener, err = net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			return nil, err
		}
	}
	s := &Server{
		URL:     "http://" + listener.Addr().String(),
		s3:      gofakes3.New(stored, gofakes3.WithTimeSkewLimit(0)).Server(),
		objects: stored,
	}
	if o.Wrap != nil {
		s.s3 = o.Wrap(s.s3)
	}
	s.http = &http.Server{Handler: http.HandlerFunc(s.serve), ConnState: s.countConnection}
	// Close ends this goroutine.
	go func() { _ = s.http.Serve(listener) }()
	return s, nil
}

// Close stops the service.
func (s *Server) Close() { _ = s.http.Close() }

// Env returns the variables that lead a program to the service, as NAME=value.
func (s *Server) Env() []string {
	return []string{
		"AWS_ENDPOINT_URL_S3=" + s.URL, "AWS_REGION=us-east-1", "AWS_ACCESS_KEY_ID=tester", "AWS_SECRET_ACCESS_KEY=testing",
	}
}

// SetDelay makes each later request wait before it is served.
func (s *Server) SetDelay(delay time.Duration) { s.delay.Store(int64(delay)) }

// SetOutage begins an outage for later requests, or ends it with None.
func (s *Server) SetOutage(outage Outage) { s.outage.Store(int32(outage)) }

// Requests counts the requests so far, also those during an outage.
func (s *Server) Requests() int64 { return s.requests.Load() }

// Connections counts the connections so far.
func (s *Server) Connections() int64 { return s.connections.Load() }

// Overwritten returns the keys that were stored while they existed.
func (s *Server) Overwritten() []string { return s.objects.overwrittenKeys() }

func (s *Server) countConnection(_ net.Conn, state http.ConnState) {
	if state == http.StateNew {
		s.connections.Add(1)
	}
}

func (s *Server) serve(w http.ResponseWriter, r *http.Request) {
	outage := Outage(s.outage.Load())
	s.requests.Add(1)
	if outage == Hanging {
		// The client's departure is noticed only once the body is read.
		_, _ = io.Copy(io.Discard, r.Body)
		<-r.Context().Done()
	}
	if outage != None {
		panic(http.ErrAbortHandler)
	}
	select {
	case <-r.Context().Done():
		panic(http.ErrAbortHandler)
	case <-time.After(time.Duration(s.delay.Load())):
		s.s3.ServeHTTP(w, r)
	}
}
