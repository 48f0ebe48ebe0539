package keep

import (
	"encoding/json"
	"fmt"

	"valkey/frontend/resp"
	"valkey/internal/hosts"
)

// RecoveryTokenBytes is the length of a RecoveryToken.
const RecoveryTokenBytes = 16

// RecoveryToken is the secret with which a front port asks a new primary which of a session's requests have run. Each
// server gives the session a new one.
type RecoveryToken [RecoveryTokenBytes]byte

// Terms are the last argument of KEEPSESSION NEW or RESUME, for a session that can recover from a crash of its server.
// They are JSON, so that later releases can add fields.
type Terms struct {
	// WaitMs is how long a request may wait for a primary that can serve it.
	WaitMs int64 `json:"wait_ms"`

	// Sent is how many bytes at the start of the session's coming input were already sent to a lost server, and so may
	// have run there. A receipt (the replicated record of which requests have run) can show that more have run.
	Sent uint64 `json:"sent,omitempty"`

	// Deltas says that the front port understands a Delta and KindObstacle. Those up to 0.7.0 do not.
	Deltas bool `json:"deltas,omitempty"`

	// Entrance is set by a front port that has a port for each shard of a cluster.
	Entrance Entrance `json:"entrance,omitzero"`

	Recovery *Recovery `json:"recovery,omitempty"`
}

// Entrance is where a client has reached its front port. It finds the other shards at that host too.
type Entrance struct {
	Host string `json:"host"`
	Port uint16 `json:"port"`
	// ShowsReplica makes CLUSTER SLOTS list each shard's port a second time, as its replica.
	ShowsReplica bool `json:"replica,omitempty"`
}

// Recovery asks a new primary which of a session's requests have run since its last recovery point. Most fields are
// copied from that point's Progress. The JSON names are released.
type Recovery struct {
	Token    RecoveryToken `json:"ticket"`
	Point    Point         `json:"point"`
	Receipts uint64        `json:"receipts"`
	Taken    uint64        `json:"taken"`
	Output   uint64        `json:"output"`
	WaitMs   uint64        `json:"wait_ms,omitempty"`
	// Waiting is the length of the blocked request, which is sent again ahead of the remaining input.
	Waiting uint64 `json:"waiting,omitempty"`
	// Idle means that no request was outstanding, so the server need not prove which requests have run.
	Idle bool `json:"idle,omitempty"`
}

// RecoveryOf returns the Recovery that continues a session from the last recovery point that d has decoded.
func RecoveryOf(d *Decoder) *Recovery {
	c := d.Progress
	return &Recovery{
		Token: d.Token, Point: c.Point, Receipts: c.Receipts, Taken: c.Taken, Output: c.Output, WaitMs: c.WaitMs,
		Waiting: uint64(len(d.Waiting)),
	}
}

// Greeting returns the first request of a session. The word is New or Resume.
func (t Terms) Greeting(word string) []byte {
	text, _ := json.Marshal(t) // Marshaling numbers cannot fail.
	return resp.AppendCommand(nil, Command, Version, word, string(text))
}

// ParseTerms parses the last argument of a request made by Terms.Greeting.
func ParseTerms(text []byte) (t Terms, ok bool) {
	err := json.Unmarshal(text, &t)
	isHost := t.Entrance == Entrance{} || hosts.IsHost(t.Entrance.Host, true) // The host goes into lines of replies.
	return t, err == nil && t.WaitMs >= 0 && isHost
}

// Outcome is a new primary's answer to a Recovery. It is zero if the session has made no write since its recovery
// point.
type Outcome struct {
	// Ran is the number of bytes of the session's requests that have already run. The replies to those requests follow the
	// handshake.
	Ran uint64
	// StateBytes is the length of the session's state as of the last request that has run. The state is sent right after
	// the line that encodes the Outcome.
	StateBytes uint64
}

const outcomeFormat = "+OK %d %d\r\n"

// Append appends the outcome as a line.
func (o Outcome) Append(b []byte) []byte { return fmt.Appendf(b, outcomeFormat, o.Ran, o.StateBytes) }

// ParseOutcome parses a line made by Outcome.Append, including its CRLF.
func ParseOutcome(line string) (o Outcome, ok bool) {
	_, err := fmt.Sscanf(line, outcomeFormat, &o.Ran, &o.StateBytes)
	return o, err == nil && o.StateBytes <= CarriedMax && string(o.Append(nil)) == line
}
