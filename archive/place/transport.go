package place

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"sync/atomic"
	"time"
)

// newTransport trusts the authorities in a file, or else the system's. It speaks HTTP/1.1 only, so that a request that
// stalls takes its connection with it.
func newTransport(authoritiesFile string) (http.RoundTripper, error) {
	config := &tls.Config{}
	if authoritiesFile != "" {
		authorities, err := os.ReadFile(authoritiesFile)
		if err != nil {
			return nil, fmt.Errorf("cannot read AWS_CA_BUNDLE: %w", err)
		}
		config.RootCAs = x509.NewCertPool()
		if !config.RootCAs.AppendCertsFromPEM(authorities) {
			return nil, fmt.Errorf("AWS_CA_BUNDLE names %s, which has no certificate", authoritiesFile)
		}
	}
	return watchdog{&http.Transport{
		Proxy:               http.ProxyFromEnvironment,
		DialContext:         dial,
		TLSClientConfig:     config,
		TLSHandshakeTimeout: silenceMax,
		MaxIdleConnsPerHost: idleConnectionsMax,
		IdleConnTimeout:     idleTimeMax,
		DisableCompression:  true,
	}}, nil
}

// dial returns a connection that drops its unsent bytes when it is closed. The kernel would otherwise deliver an
// abandoned request once the network is back, beside its repetition.
func dial(ctx context.Context, network, address string) (net.Conn, error) {
	conn, err := (&net.Dialer{Timeout: silenceMax}).DialContext(ctx, network, address)
	if tcp, ok := conn.(*net.TCPConn); ok {
		_ = tcp.SetLinger(0) // The request fails if this does.
	}
	return conn, err
}

var errSilent = errors.New("the service was silent")

type patienceKey struct{}

// withPatience replaces silenceMax for the requests of a context.
func withPatience(ctx context.Context, patience time.Duration) context.Context {
	return context.WithValue(ctx, patienceKey{}, patience)
}

// watchdog ends requests that make no progress. One that does may take any time.
type watchdog struct{ next http.RoundTripper }

func (w watchdog) RoundTrip(request *http.Request) (*http.Response, error) {
	patience := patienceFor(request)
	ctx, cancel := context.WithCancelCause(request.Context())
	end := func() { cancel(fmt.Errorf("%w for %v", errSilent, patience)) }
	// The request's body may be read, and so set the alarm again, after the answer has come.
	var isAnswered atomic.Bool
	alarm := time.AfterFunc(patience, func() {
		if !isAnswered.Load() {
			end()
		}
	})
	defer alarm.Stop()
	request = request.WithContext(ctx)
	if request.Body != nil && request.Body != http.NoBody {
		request.Body = sentBody{ReadCloser: request.Body, alarm: alarm, patience: patience}
	}
	response, err := w.next.RoundTrip(request)
	isAnswered.Store(true)
	if err != nil {
		cancel(nil)
		return nil, err
	}
	response.Body = receivedBody{body: response.Body, end: end, patience: patience, cancel: cancel}
	return response, nil
}

// patienceFor allows for the service's work before it answers: a second for each megabyte to store, and more for a
// POST, which joins parts or deletes many objects.
func patienceFor(request *http.Request) time.Duration {
	if patience, ok := request.Context().Value(patienceKey{}).(time.Duration); ok {
		return patience
	}
	if request.Method == http.MethodPost && request.ContentLength > 0 {
		return 6 * silenceMax
	}
	return silenceMax + time.Duration(request.ContentLength>>20)*time.Second
}

// sentBody postpones the alarm whenever the connection has room for more.
type sentBody struct {
	io.ReadCloser
	alarm    *time.Timer
	patience time.Duration
}

func (b sentBody) Read(p []byte) (int, error) {
	b.alarm.Reset(b.patience)
	return b.ReadCloser.Read(p)
}

// receivedBody sets an alarm only during a read, since its reader may be busy for long.
type receivedBody struct {
	body     io.ReadCloser
	end      func()
	patience time.Duration
	cancel   context.CancelCauseFunc
}

func (b receivedBody) Read(p []byte) (int, error) {
	alarm := time.AfterFunc(b.patience, b.end)
	defer alarm.Stop()
	return b.body.Read(p)
}

func (b receivedBody) Close() error {
	defer b.cancel(nil)
	return b.body.Close()
}
