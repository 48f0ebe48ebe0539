package web

import (
	"crypto/sha256"
	"crypto/subtle"
	"net"
	"net/http"
	"strings"
	"sync/atomic"

	"valkey/internal/hosts"
)

// access decides who may see more than the outcome of a check:
//
//   - With http-token, requests that carry it: as a bearer token, or as the password of basic authentication, which
//     browsers ask for and then send by themselves. It is never taken from a URL, which logs would keep.
//   - Without one and on loopback, requests for a host that no name server can point here. Otherwise any web page could
//     read everything through its visitor's browser, by DNS rebinding.
//   - Without one and on another address, no request. The container image listens on all addresses unless http-bind
//     says otherwise, and there a request that came to loopback is treated as above.
type access struct {
	exposed bool                              // a listener is not on loopback
	inImage bool                              // http-bind has the image's default
	token   atomic.Pointer[[sha256.Size]byte] // hashed, so that a comparison does not show its length; nil for none
}

func (a *access) setToken(token string) {
	if token == "" {
		a.token.Store(nil)
		return
	}
	a.token.Store(new(sha256.Sum256([]byte(token))))
}

// admit returns the refusal of a request that may not see everything.
func (a *access) admit(r *http.Request) (refusal Reply, ok bool) {
	switch want := a.token.Load(); {
	case want != nil:
		got := sha256.Sum256([]byte(tokenOf(r)))
		return Text(http.StatusUnauthorized, "send http-token as a bearer token, or as the password with any user name"),
			subtle.ConstantTimeCompare(got[:], want[:]) == 1
	case a.exposed && (!a.inImage || !cameToLoopback(r)):
		return Text(http.StatusForbidden, "http-bind is not loopback, so this needs http-token, which is not set"), false
	default:
		return Text(http.StatusForbidden, "without http-token, the URL must name localhost or an IP address"),
			isDirect(r.Host)
	}
}

func cameToLoopback(r *http.Request) bool {
	return connOf(r).LocalAddr().(*net.TCPAddr).IP.IsLoopback()
}

func tokenOf(r *http.Request) string {
	if _, password, ok := r.BasicAuth(); ok {
		return password
	}
	if scheme, token, _ := strings.Cut(r.Header.Get("Authorization"), " "); strings.EqualFold(scheme, "Bearer") {
		return token
	}
	return ""
}

// isDirect reports whether a Host header names a machine without the help of a name server. Browsers always send one.
func isDirect(host string) bool {
	if name, _, err := net.SplitHostPort(host); err == nil {
		host = name
	}
	return host == "" || strings.EqualFold(host, "localhost") || hosts.IsAddress(strings.Trim(host, "[]"))
}
