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

// access decides which requests may see more than the status of a health check:
//
//   - If http-token is set: requests that carry it, as a bearer token or as the password of basic authentication, which
//     browsers ask for and then send by themselves. It is never taken from a URL, which logs would keep.
//   - Without a token, on loopback: requests whose Host is localhost or an IP address. Otherwise any web page could
//     read everything through its visitor's browser, by DNS rebinding.
//   - Without a token, on any other address: no request. The container image listens on all addresses unless http-bind
//     says otherwise, and there a request that arrives on loopback is treated as in the previous case.
type access struct {
	// exposed says that some listener is not on loopback.
	exposed bool
	// inImage says that http-bind has the container image's default.
	inImage bool
	// token is the hash of http-token, or nil if that is not set. Comparing hashes does not reveal the token's length.
	token atomic.Pointer[[sha256.Size]byte]
}

func (a *access) setToken(token string) {
	if token == "" {
		a.token.Store(nil)
		return
	}
	a.token.Store(new(sha256.Sum256([]byte(token))))
}

// admit reports whether r is authorized. If it is not, refusal is the reply to send.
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

// isDirect reports whether a Host header is localhost or an IP address, and so involves no DNS. An empty header passes
// too, since browsers always send one.
func isDirect(host string) bool {
	if name, _, err := net.SplitHostPort(host); err == nil {
		host = name
	}
	return host == "" || strings.EqualFold(host, "localhost") || hosts.IsAddress(strings.Trim(host, "[]"))
}
