package front

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"valkey/frontend/resp"
)

// What a client is told before any of its bytes has been forwarded. Later an error could land inside a reply, so the
// connection is only closed.
const (
	errMaxClients = resp.Error("ERR max number of clients reached")
	errLoop       = resp.Error("ERR The sentinels name this front port as the primary; choose another --port")
	errStopping   = resp.Error("MASTERDOWN The front port is shutting down")
	errNoSessions = resp.Error("ERR The primary keeps no sessions any more; connect again")
	errLocal      = resp.Error("DENIED The primary is on this front port's loopback interface and would take you for a " +
		"local client; have the sentinels monitor it by another address")
)

// These end one try of a session, or its wait for a hand-over.
var (
	errNoLinks  = errors.New("the server knows no links")
	errRetired  = errors.New("the server takes no new session on this link")
	errSilent   = errors.New("the server does not answer")
	errTooLarge = errors.New("its server is lost, and its requests or replies are more than it can carry")
	errNoAnchor = errors.New("its server is lost, and it has state that cannot move, such as MONITOR or keyspace events")
	errSuspect  = errors.New("a request has been outstanding in two crashes, and may be their cause")
	errStuck    = errors.New("the client reads no reply, and sends more than a session can carry to the next primary")
)

// errNoPrimary has the code that clients know from a replica without its primary, and retry.
func errNoPrimary(name string, waited time.Duration, why string) resp.Error {
	return resp.Error(fmt.Sprintf("MASTERDOWN The front port has reached no primary of %q in %v: %s", name, waited, why))
}

func errFailed(cause error) resp.Error {
	return resp.Error("ERR The front port cannot forward the connection: " + cause.Error())
}

// errOfServer passes a server's refusal on.
func errOfServer(text string) resp.Error { return resp.Error(text) }

// knowsNoSessions reports whether a server has taken the greeting for an ordinary command.
func knowsNoSessions(refusal string) bool {
	return strings.HasPrefix(refusal, "ERR unknown command") || strings.HasPrefix(refusal, "NOAUTH")
}
