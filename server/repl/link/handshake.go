package link

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"valkey/frontend/resp"
	"valkey/protocol/syncset"
)

// NoOffset stands for a missing replication offset: the replica has no history, or the primary is too old to count
// offsets.
const NoOffset = -1

// Introduction is what a replica tells its primary in the handshake.
type Introduction struct {
	// User and Password are sent with AUTH, unless Password is empty.
	User, Password string
	// Port is the replica's listening port, as others reach it.
	Port int64
	// Address is the replica's announced IP address or host name. If it is empty, the primary uses the connection's
	// address.
	Address string
	// Version is the version of Valkey that the replica is compatible with.
	Version string
	// NodeID is the replica's cluster node id. It is empty outside a cluster.
	NodeID string
	// ShardNode replaces NodeID in a strict cluster. It is the REPLCONF capability word that carries the node's id and bus
	// address; see the function [ShardNode].
	ShardNode string
	// ID is the replication id from which the replica wants to resume. Empty asks for a full sync.
	ID string
	// Offset is the replica's replication offset under ID.
	Offset int64
	// RewindRange is the REPLCONF capability that offers to resume before Offset, or empty; see repl.RewindRange.
	RewindRange string
	// CatchUp offers to resume even from before the primary's backlog; see Answer.Goal.
	CatchUp bool
	// Failover sends PSYNC FAILOVER: this server was the primary, and asks the other to take over.
	Failover bool
	// Ended is used only with Failover. It is the number of the in-sync set whose primary this server has ceased to be, or
	// empty for none.
	Ended string
	// DualChannel offers to take the snapshot over a second connection, in parallel with the stream.
	DualChannel bool
	// Users lets the primary send its ACL users between the commands of the stream.
	Users bool
	// Receipts lets the primary send receipts, which record the requests that front port sessions have run, between the
	// commands of the stream.
	Receipts bool
	// HasReceipts says that the replica holds receipts: records of which session requests have run. A full sync would
	// erase them.
	HasReceipts bool
	// Codecs lists the compression codecs that the primary may use for the snapshot and the stream.
	Codecs []string
}

// codecWords returns the REPLCONF arguments that offer the codecs.
func (who *Introduction) codecWords() (words []string) {
	for _, c := range who.Codecs {
		words = append(words, "capa", c)
	}
	return words
}

// Offer is a primary's answer to Introduction.Users. It is zero if the primary does not support replicate-acl.
type Offer struct {
	// Key is the HMAC key for the digest of the ACL users that INFO shows.
	Key string
	// Shares is set if the primary will send its ACL users at the start of the replication stream.
	Shares bool
	// Lease is the length of the lease that a strict primary asks for, or 0 if it does not say.
	Lease time.Duration
}

// LeasePrefix begins the word that carries Offer.Lease, in milliseconds.
const LeasePrefix = "lease="

func leaseAmong(words []string) (length time.Duration) {
	for _, word := range words {
		if ms, found := strings.CutPrefix(word, LeasePrefix); found {
			length, _ = syncset.ParseLease(ms) // A malformed length counts as none.
		}
	}
	return length
}

// Verdict is the outcome of a handshake: how the primary has answered PSYNC.
type Verdict int

// The outcomes of a handshake.
const (
	Undecided   Verdict = iota // The handshake is not over yet.
	FullSync                   // A snapshot follows, and then the stream from its offset.
	Continue                   // The stream resumes at the replica's offset.
	Legacy                     // The primary does not know PSYNC. A snapshot follows, and then a stream without offsets.
	Later                      // The primary cannot serve a replica now.
	DualChannel                // The replica must fetch the snapshot over a second connection.
)

// Answer is a Verdict with the replication id and offset that the primary has sent with it.
type Answer struct {
	Verdict
	// ID is the primary's replication id, or empty if it sent none.
	ID string
	// Offset is the replication offset at which the snapshot is taken.
	Offset int64
	// DB is the database that the stream has selected at Offset. It is NoDB if the snapshot's header has it instead.
	DB int
	// Junction, unless empty, is the repl.Junction to which the replica must rewind before the stream resumes.
	Junction string
	// Goal, unless 0, makes the resumption a catch-up: the stream up to this offset stands for a snapshot.
	Goal int64

	// clientID is the primary's client id for the second connection, under which it reserves the stream.
	clientID string
}

// NoDB is the value of Answer.DB when the primary has named no database.
const NoDB = -1

// Step is the result of handling one line from the primary.
type Step struct {
	// Send holds the bytes to write to the primary now, if any.
	Send   []byte
	Answer Answer
	// Note is a line for the log, or empty.
	Note string
}

// Handshake is the dialogue of a replica with a primary, up to the primary's reply to PSYNC.
type Handshake struct {
	who   Introduction
	hello []byte
	// awaits lists the commands whose replies are still to come, in order.
	awaits []question
	offer  Offer
	// goal is the offset in the line +CATCHUP, which may precede the reply to PSYNC.
	goal int64
	// redis is set if the primary rejects REPLCONF version, as Redis does.
	redis bool
}

// question identifies the command that a reply line from the primary belongs to.
type question int

const (
	askPing question = iota
	askAuth
	askPort
	askAddress
	askCapabilities
	askNode
	askVersion
	askSync
	askSecond // This and the next two occur only in a dual-channel sync; see NewSecond and NewPairing.
	askPlace
	askPairing
)

// NewHandshake begins the handshake on a replica's main connection.
func NewHandshake(who Introduction) *Handshake {
	h := &Handshake{who: who}
	h.hello = h.ask(nil, askPing, "PING")
	return h
}

// Hello returns the bytes that the replica sends first.
func (h *Handshake) Hello() []byte { return h.hello }

// ask appends the command words to b, and records that its reply, q, is expected.
func (h *Handshake) ask(b []byte, q question, words ...string) []byte {
	h.awaits = append(h.awaits, q)
	return command(b, words...)
}

// Line handles one line from the primary, without its line ending. An error ends the attempt.
func (h *Handshake) Line(line string) (Step, error) {
	q := h.awaits[0]
	// An empty line is a keepalive, sent while the primary prepares the snapshot.
	if line == "" && (q == askSync || q == askPlace) {
		return Step{}, nil
	}
	h.awaits = h.awaits[1:]
	refused := strings.HasPrefix(line, "-")
	switch q {
	case askPing:
		if !acceptsPing(line) {
			return Step{}, fmt.Errorf("the primary answers PING with %s", line)
		}
		return Step{Send: h.introduce()}, nil
	case askAuth:
		if refused {
			// Matched by Valkey's tests: the whole text.
			return Step{}, fmt.Errorf("Unable to AUTH to PRIMARY: %s", line) //nolint:staticcheck // Valkey's words
		}
		return Step{}, nil
	case askVersion:
		h.redis = strings.HasPrefix(line, "-ERR Unrecognized REPLCONF option")
		return Step{Send: h.psync(), Note: refusal(q, line)}, nil
	case askSync:
		return h.verdict(line)
	case askSecond, askPlace, askPairing:
		return h.dual(q, line)
	case askCapabilities:
		if words := strings.Fields(line); h.who.Users && len(words) > 1 && words[0] == "+OK" {
			h.offer = Offer{Key: words[1], Shares: slices.Contains(words[2:], "users"), Lease: leaseAmong(words[2:])}
		}
	case askPort, askAddress, askNode:
	}
	return Step{Note: refusal(q, line)}, nil
}

// acceptsPing reports whether line is an acceptable reply to PING. An error that demands a login counts, since AUTH
// comes next.
func acceptsPing(line string) bool {
	for _, p := range []string{"+", "-NOAUTH", "-NOPERM", "-ERR operation not permitted"} {
		if strings.HasPrefix(line, p) {
			return true
		}
	}
	return false
}

// refusal returns a log line if line is an error reply to an optional REPLCONF, and otherwise "". An old primary may
// not know the option, which does no harm. A missing login does, and is reported once, for PSYNC.
func refusal(q question, line string) string {
	if !strings.HasPrefix(line, "-") || strings.HasPrefix(line, "-NOAUTH") {
		return ""
	}
	what := map[question]string{
		askPort: "listening-port", askAddress: "ip-address", askCapabilities: "capa", askVersion: "version",
		askNode: "set-cluster-node-id",
	}[q]
	return fmt.Sprintf("The primary does not take REPLCONF %s, which does no harm: %s", what, line)
}

// introduce returns AUTH and all REPLCONF commands as one pipeline. Their replies are handled one by one.
func (h *Handshake) introduce() []byte {
	who := &h.who
	b := h.authenticate(nil)
	b = h.ask(b, askPort, "REPLCONF", "listening-port", strconv.FormatInt(who.Port, 10))
	if who.Address != "" {
		b = h.ask(b, askAddress, "REPLCONF", "ip-address", who.Address)
	}
	capabilities := []string{"REPLCONF", "capa", "eof", "capa", "psync2"}
	if who.DualChannel {
		capabilities = append(capabilities, "capa", "dual-channel")
	}
	if who.Users {
		capabilities = append(capabilities, "capa", "acl-users", "capa", "acl-roles")
	}
	if who.Receipts {
		capabilities = append(capabilities, "capa", "receipts")
	}
	if who.HasReceipts {
		capabilities = append(capabilities, "capa", "has-receipts")
	}
	if who.CatchUp {
		capabilities = append(capabilities, "capa", "catch-up")
	}
	if who.RewindRange != "" {
		capabilities = append(capabilities, "capa", who.RewindRange)
	}
	if who.ShardNode != "" {
		capabilities = append(capabilities, "capa", who.ShardNode)
	}
	b = h.ask(b, askCapabilities, append(capabilities, who.codecWords()...)...)
	if who.NodeID != "" {
		b = h.ask(b, askNode, "REPLCONF", "set-cluster-node-id", who.NodeID)
	}
	return h.ask(b, askVersion, "REPLCONF", "version", who.Version)
}

func (h *Handshake) authenticate(b []byte) []byte {
	if login := h.who.login(); login != nil {
		return h.ask(b, askAuth, login...)
	}
	return b
}

// login returns the words of the replica's AUTH command, or nil if it has no password.
func (who *Introduction) login() []string {
	switch {
	case who.Password == "":
		return nil
	case who.User == "":
		return []string{"AUTH", who.Password}
	default:
		return []string{"AUTH", who.User, who.Password}
	}
}

func (h *Handshake) psync() []byte {
	id, offset := "?", int64(NoOffset)
	if h.who.ID != "" {
		id, offset = h.who.ID, h.who.Offset+1 // the first byte that is missing
	}
	words := []string{"PSYNC", id, strconv.FormatInt(offset, 10)}
	if h.who.Failover {
		words = append(words, "FAILOVER")
		if h.who.Ended != "" {
			words = append(words, h.who.Ended)
		}
	}
	return h.ask(nil, askSync, words...)
}

// errUnaskedChannel ends an attempt whose primary starts a dual-channel sync that this replica did not offer. No
// snapshot or stream would follow on this connection.
var errUnaskedChannel = errors.New("the primary sends its copy over a second connection, which was not offered")

// verdict reads the reply to PSYNC.
func (h *Handshake) verdict(line string) (Step, error) {
	words := strings.Fields(line)
	switch {
	case strings.HasPrefix(line, "+FULLRESYNC"):
		a := Answer{Verdict: FullSync, Offset: NoOffset, DB: NoDB}
		if len(words) == 3 && len(words[1]) == idBytes {
			if n, err := strconv.ParseInt(words[2], 10, 64); err == nil {
				a.ID, a.Offset = words[1], n
				return Step{Answer: a, Note: fmt.Sprintf("The primary starts a full sync at %s:%d", a.ID, a.Offset)}, nil
			}
		}
		return Step{Answer: a, Note: "The primary names no history with its full copy: " + line}, nil
	case len(words) == 2 && words[0] == "+CATCHUP" && h.who.CatchUp:
		goal, err := strconv.ParseInt(words[1], 10, 64)
		if err != nil {
			return Step{}, fmt.Errorf("not the goal of a catch-up: %q", line)
		}
		h.goal, h.awaits = goal, append(h.awaits, askSync)
		return Step{}, nil
	case strings.HasPrefix(line, "+CONTINUE"):
		a := Answer{Verdict: Continue, Goal: h.goal}
		if len(words) == 2 && len(words[1]) == idBytes {
			a.ID = words[1]
		}
		return Step{Answer: a}, nil
	case len(words) > 2 && words[0] == "+REWIND" && len(words[1]) == idBytes:
		a := Answer{Verdict: Continue, ID: words[1], Junction: strings.Join(words[2:], " "), Goal: h.goal}
		return Step{Answer: a}, nil
	case strings.HasPrefix(line, "+DUALCHANNELSYNC"):
		if !h.who.DualChannel {
			return Step{}, errUnaskedChannel
		}
		return Step{
			Answer: Answer{Verdict: DualChannel},
			Note:   "Dual channel sync: a full sync is needed; opening a second connection for the snapshot",
		}, nil
	case strings.HasPrefix(line, "-NOMASTERLINK"), strings.HasPrefix(line, "-LOADING"):
		return Step{
			Answer: Answer{Verdict: Later},
			Note:   "The primary cannot serve a replica yet: " + line,
		}, nil
	}
	if h.who.Failover { // Do not fall back to SYNC: a target that refuses to take over must not become our primary.
		return Step{Answer: Answer{Verdict: Later}, Note: "The target of the failover refuses: " + line}, nil
	}
	if strings.HasPrefix(line, "-NOAUTH") {
		return Step{}, fmt.Errorf("the primary requires a password, so set primaryauth on this server: %s", line)
	}
	return Step{
		Send:   []byte("SYNC\r\n"),
		Answer: Answer{Verdict: Legacy, Offset: NoOffset, DB: NoDB},
		Note:   "The primary does not take PSYNC, SYNC comes next: " + line,
	}, nil
}

// idBytes is the length of a replication id.
const idBytes = 40

func command(b []byte, words ...string) []byte {
	argv := make([][]byte, len(words))
	for i, w := range words {
		argv[i] = []byte(w)
	}
	w := resp.Writer{Buf: b}
	w.Command(argv)
	return w.Buf
}
