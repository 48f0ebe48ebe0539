package web

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"strconv"
)

// Request is what a handler gets.
type Request struct {
	*http.Request
	server *Server
}

// Reply is the response that a handler returns.
type Reply struct {
	Status int
	Type   string
	Body   []byte
}

// Text is a reply of one line.
func Text(status int, line string) Reply {
	return Reply{status, "text/plain; charset=utf-8", []byte(line + "\n")}
}

// Unavailable returns the 503 reply for an error from Read.
func Unavailable(err error) Reply { return Text(http.StatusServiceUnavailable, err.Error()) }

func (r Reply) write(w http.ResponseWriter) {
	h := w.Header()
	if r.Status == http.StatusUnauthorized {
		h.Set("WWW-Authenticate", `Basic realm="http-token", charset="UTF-8"`)
	}
	h.Set("Content-Type", r.Type)
	h.Set("Content-Length", strconv.Itoa(len(r.Body)))
	w.WriteHeader(r.Status)
	_, _ = w.Write(r.Body) // An error only means that the client has gone.
}

// Handle adds a route for authorized requests. The pattern is that of http.ServeMux, without a method.
func (s *Server) Handle(pattern string, handle func(Request) Reply) {
	s.routes.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
		reply, admitted := s.access.admit(r)
		if admitted {
			reply = handle(Request{r, s})
		}
		reply.write(w)
	})
}

// Verdict is the outcome of a health check. The zero value passes.
type Verdict struct {
	// Status is the HTTP status code. 0 means 200.
	Status int
	// Reason is shown to any client, so it must name no address and no primary.
	Reason string
	// Detail is shown only to authorized requests.
	Detail string
}

// Failed returns a verdict with the status 503.
func Failed(reason string) Verdict {
	return Verdict{Status: http.StatusServiceUnavailable, Reason: reason}
}

// Check adds a route whose status code is the answer. It needs no token, as load balancers send none.
func (s *Server) Check(pattern string, check func(Request) Verdict) {
	s.routes.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
		v := check(Request{r, s})
		line := cmp.Or(v.Reason, "ok")
		if _, admitted := s.access.admit(r); admitted && v.Detail != "" {
			line += ": " + Printable(v.Detail)
		}
		Text(cmp.Or(v.Status, http.StatusOK), line).write(w)
	})
}

// Judge runs check under the program's lock. The verdict fails if the lock is not available within StallMax, or if an
// event loop is stuck.
func (r Request) Judge(check func() Verdict) Verdict {
	if r.server.options.LongestTurn() > StallMax {
		return Failed(errStalled.Error())
	}
	v, err := Read(r, check)
	if err != nil {
		return Failed(err.Error())
	}
	return v
}

// Health is the check that passes while the program could execute a command.
func Health(r Request) Verdict { return r.Judge(func() Verdict { return Verdict{} }) }

var errStalled = errors.New("the process has been busy with one task for more than " + StallMax.String())

// Read runs a function under the program's lock, and fails if that takes longer than StallMax. The function may then
// still run later, so it must change nothing that its caller sees.
func Read[T any](r Request, read func() T) (value T, err error) {
	ctx, cancel := context.WithTimeout(context.Background(), StallMax)
	defer cancel()
	s := r.server
	select {
	case s.turn <- struct{}{}:
	case <-ctx.Done():
		return value, errStalled
	}
	result := make(chan T, 1)
	// A mutex has no timeout, hence the goroutine. It ends once it has had the lock, and s.turn ensures that there is only
	// one at a time.
	go func() {
		s.options.Locked(func() { result <- read() })
		<-s.turn
	}()
	select {
	case value = <-result:
		return value, nil
	case <-ctx.Done():
		return value, errStalled
	}
}
