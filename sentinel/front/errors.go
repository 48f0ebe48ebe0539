package front

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"valkey/frontend/resp"
)

// Errors that a client is sent before any of its bytes has been forwarded. Later an error could land in the middle of a
// reply, so the connection is closed without one.
const (
	errMaxClients = resp.Error("ERR max number of clients reached")
	errLoop       = resp.Error("ERR The sentinels name this front port as the primary; choose another --port")
	errStopping   = resp.Error("MASTERDOWN The front port is shutting down")
	errNoSessions = resp.Error("ERR The primary keeps no sessions any more; connect again")
	errLocal      = resp.Error("DENIED The primary is on this front port's loopback interface and would take you for a " +
		"local client; have the sentinels monitor it by another address")
)

// Reasons why a session's attempt to reach a server fails, or why the session cannot move to the next primary.
var (
	errNoLinks  = errors.New("the server knows no links")
	errRetired  = errors.New("the server takes no new session on this link")
	errSilent   = errors.New("the server does not answer")
	errTooLarge = errors.New("its server is lost, and its requests or replies are more than it can carry")
	errNoAnchor = errors.New("its server is lost, and it has state that cannot move, such as MONITOR or keyspace events")
	errSuspect  = errors.New("a request has been outstanding in two crashes, and may be their cause")
	errStuck    = errors.New("the client reads no reply, and sends more than a session can carry to the next primary")
)

// errNoPrimary is the error for a client that has waited too long for a primary. It uses the code "MASTERDOWN", which
// clients know from replicas that have lost their primary, and after which they retry.
func errNoPrimary(name string, waited time.Duration, why string) resp.Error {
	return resp.Error(fmt.Sprintf("MASTERDOWN The front port has reached no primary of %q in %v: %s", name, waited, why))
}

func errFailed(cause error) resp.Error {
	return resp.Error("ERR The front port cannot forward the connection: " + cause.Error())
}

// errOfServer wraps a server's error reply, so that it reaches the client unchanged.
func errOfServer(text string) resp.Error { return resp.Error(text) }

// knowsNoSessions reports whether an error reply shows that the server took KEEPSESSION for an ordinary command, and so
// does not support it.
func knowsNoSessions(refusal string) bool {
	return strings.HasPrefix(refusal, "ERR unknown command") || strings.HasPrefix(refusal, "NOAUTH")
}
