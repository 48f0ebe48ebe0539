package core

import (
	"errors"
	"fmt"
	"io"
	"strings"
	"syscall"
	"time"

	"valkey/frontend/resp"
	"valkey/protocol/keep"
)

// ErrNoSessions means that the primary does not support kept sessions.
const ErrNoSessions = resp.Error("ERR The primary keeps no sessions any more; connect again")

// errChangesMissing is a resp.Error because it is final. A server up to 0.7.0 has only the last keep.Delta.
const errChangesMissing = resp.Error("NOSESSION The new primary lacks some changes of the session's subscriptions")

// Reasons why a session's attempt to reach a server fails, or why the session cannot move to the next primary.
var (
	ErrNoLinks         = errors.New("the server knows no links")
	errRetired         = errors.New("the server takes no new session on this link")
	errSilent          = errors.New("the server does not answer")
	errTooLarge        = errors.New("its server is lost, and its requests or replies are more than it can carry")
	errNoRecoveryPoint = errors.New("its server is lost, and had either left strict mode or is of an older release, " +
		"which does not say why a session has no recovery point")
	ErrSuspect = errors.New("a request has been outstanding in two crashes, and may be their cause")
	errStuck   = errors.New("the client reads no reply, and sends more than a session can carry to the next primary")
)

// Reasons why a link does not carry a session.
var (
	errReplaced    = errors.New("the link to the server has fallen silent")
	errUnreachable = errors.New("the server acknowledges no packet")
)

// ErrNoPrimary is the error for a client that has waited too long for a primary. It uses the code "MASTERDOWN", which
// clients know from replicas that have lost their primary, and after which they retry.
func ErrNoPrimary(name string, waited time.Duration, why string) resp.Error {
	return resp.Error(fmt.Sprintf("MASTERDOWN The front port has reached no primary of %q in %v: %s", name, waited, why))
}

// errObstacle wraps the reason that a lost server had given for a session's lack of a recovery point.
func errObstacle(text []byte) error { return fmt.Errorf("its server is lost, and %s", text) }

// errOfServer wraps a server's error reply, so that it reaches the client unchanged.
func errOfServer(text string) resp.Error { return resp.Error(text) }

// knowsNoSessions reports whether an error reply shows that the server took KEEPSESSION for an ordinary command, and so
// does not support it.
func knowsNoSessions(refusal string) bool {
	return strings.HasPrefix(refusal, "ERR unknown command") || strings.HasPrefix(refusal, "NOAUTH")
}

// isLinkSpent reports whether a server that may be healthy has no more use for a link. It closes one that stays empty,
// and a new session may be on its way just then. That close is a reset if it meets a ping.
func isLinkSpent(why error) bool {
	return errors.Is(why, errRetired) || errors.Is(why, io.EOF) || errors.Is(why, syscall.ECONNRESET)
}

// RefusalOf converts a server's answer other than OK into an error.
func RefusalOf(answer string) error {
	text, isError := strings.CutPrefix(strings.TrimSpace(answer), "-")
	switch {
	case !isError:
		return fmt.Errorf("the server answers %.32q, so it may need TLS", text)
	case knowsNoSessions(text):
		return ErrNoSessions
	}
	return errOfServer(text)
}

// IsFinal reports whether there is no point in retrying: err is nil, or a refusal other than keep.ErrNotPrimary.
func IsFinal(err error) bool {
	refusal, refused := errors.AsType[resp.Error](err)
	return err == nil || refused && refusal != keep.ErrNotPrimary
}
