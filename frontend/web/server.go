package web

import (
	"context"
	"crypto/tls"
	"errors"
	"log" //nolint:depguard // net/http takes no other logger
	"net"
	"net/http"
	"strings"
	"sync"
	"time"

	"valkey/configs"
	"valkey/frontend/session"
	"valkey/frontend/shell"
)

// Options are what Listen needs of the program.
type Options struct {
	Config       *configs.Config
	Log          *shell.Log
	Certificates *shell.Certificates
	// Locked runs a function under the lock of the server or sentinel, after updating the clock that the function may
	// read.
	Locked func(func())
	// LongestTurn returns how long the slowest event loop has been in its current iteration. It reveals a loop that is
	// stuck without holding the lock, as in a write to a hung disk.
	LongestTurn func() time.Duration
	// Open, unless nil, takes the place of net.Listen.
	Open Opener
}

// Server is the HTTP interface of a program. Routes are added between Listen and Serve.
type Server struct {
	options   Options
	listeners []net.Listener
	access    access
	routes    *http.ServeMux
	// turn is a semaphore of size one, held while a request has the program's lock or waits for it.
	turn chan struct{}
}

// Listen opens http-port, which must not be 0, on the addresses of http-bind. Call it before clients can change the
// configuration.
func Listen(o Options) (*Server, error) {
	c := o.Config
	if o.Open == nil {
		o.Open = net.Listen
	}
	listeners, err := listenAll(o.Open, c.HttpBind, int(c.HttpPort))
	if err != nil {
		return nil, err
	}
	s := &Server{options: o, listeners: listeners, routes: http.NewServeMux(), turn: make(chan struct{}, 1)}
	scheme := "http"
	if c.HttpTls {
		scheme = "https"
	}
	for _, l := range listeners {
		s.access.exposed = s.access.exposed || !l.Addr().(*net.TCPAddr).IP.IsLoopback()
		o.Log.Info().Str("url", scheme+"://"+l.Addr().String()+"/").Msg("Serving HTTP")
	}
	s.access.inImage = c.HasImageHttpBind()
	s.access.setToken(c.HttpToken)
	c.OnChange(func() error { s.access.setToken(c.HttpToken); return nil }, "http-token")
	if s.access.exposed && c.HttpToken == "" {
		o.Log.Info().Msg("HTTP answers health checks only: http-bind is not loopback, and http-token is not set")
	}
	return s, nil
}

// Serve answers requests until ctx ends, and then closes the listeners and all connections.
func (s *Server) Serve(ctx context.Context) {
	h := &http.Server{
		Handler:     http.HandlerFunc(s.serve),
		ReadTimeout: requestMax, WriteTimeout: replyMax, IdleTimeout: idleMax, MaxHeaderBytes: headerBytesMax,
		BaseContext: func(net.Listener) context.Context { return ctx }, ConnContext: withConn,
		ErrorLog: log.New(errorLog{s.options.Log}, "", 0), DisableGeneralOptionsHandler: true,
	}
	secure := s.options.Config.HttpTls // never changes, so it needs no lock
	var accepting sync.WaitGroup
	for _, l := range s.listeners {
		l = &limitedListener{Listener: l, connsMax: shell.HTTPConnsMax / len(s.listeners), secure: secure}
		if secure {
			l = tls.NewListener(l, &tls.Config{GetConfigForClient: s.tlsConfig})
		}
		accepting.Go(func() { // ends with Close below
			if err := h.Serve(l); !errors.Is(err, http.ErrServerClosed) && !errors.Is(err, net.ErrClosed) {
				s.options.Log.Error().Err(err).Msg("An HTTP listener has failed")
			}
		})
	}
	<-ctx.Done()
	_ = h.Close() // An error would only concern a listener that is no longer needed.
	accepting.Wait()
}

// StopAccepting closes the listeners. Serve continues to answer on the connections that are open.
func (s *Server) StopAccepting() {
	for _, l := range s.listeners {
		_ = l.Close() // An error in closing a listener loses nothing.
	}
}

// tlsConfig returns the program's current TLS configuration, so that reloaded certificates apply to the next handshake.
// It asks for no client certificate: browsers and load balancers have none, and the token controls access.
func (s *Server) tlsConfig(*tls.ClientHelloInfo) (*tls.Config, error) {
	c := s.options.Certificates.Serving().Clone()
	c.ClientAuth = tls.NoClientCert
	return c, nil
}

// serve sets the headers common to all replies, and routes the request. It rejects write methods, bodies and oversized
// headers.
func (s *Server) serve(w http.ResponseWriter, r *http.Request) {
	connOf(r).incomplete.Store(false)
	h := w.Header()
	h.Set("Content-Security-Policy", contentPolicy)
	h.Set("Cross-Origin-Resource-Policy", "same-origin")
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Referrer-Policy", "no-referrer")
	h.Set("Cache-Control", "no-store")
	switch {
	case r.Method != http.MethodGet && r.Method != http.MethodHead && r.Method != http.MethodOptions:
		h.Set("Allow", "GET, HEAD, OPTIONS") // OPTIONS is HAProxy's default for checks
		h.Set("Connection", "close")
		Text(http.StatusMethodNotAllowed, "HTTP is read-only here; use GET").write(w)
	case headerBytes(r) > headerBytesMax:
		h.Set("Connection", "close")
		Text(http.StatusRequestHeaderFieldsTooLarge, "the request's headers are too large").write(w)
	case r.ContentLength != 0:
		h.Set("Connection", "close") // else net/http would read the body first
		Text(http.StatusRequestEntityTooLarge, "a request must have no body").write(w)
	default:
		s.routes.ServeHTTP(w, r)
	}
}

// headerBytes returns the size of a request's first line and headers. It is checked separately because net/http allows
// up to 8 KiB more than its configured limit.
func headerBytes(r *http.Request) int {
	n := len(r.Method+" "+r.RequestURI+" "+r.Proto+"\r\n") + len("Host: "+r.Host+"\r\n") + len("\r\n")
	for name, values := range r.Header {
		for _, value := range values {
			n += len(name) + len(": \r\n") + len(value)
		}
	}
	return n
}

// contentPolicy lets a page use files of its own origin and nothing else. Trusted types make the browser refuse every
// assignment of markup, so a name cannot become an element.
const contentPolicy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; " +
	"base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'"

// errorLog passes the messages of net/http to the server's log. Any stranger can cause a failed TLS handshake, so those
// are logged only at the verbose level.
type errorLog struct{ log *shell.Log }

func (e errorLog) Write(p []byte) (int, error) {
	level, text := session.LogWarning, strings.TrimSpace(string(p))
	if strings.HasPrefix(text, "http: TLS handshake error") {
		level = session.LogVerbose
	}
	e.log.Line(level, text)
	return len(p), nil
}
