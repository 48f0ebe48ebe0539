package keep

import (
	"encoding/json"
	"fmt"

	"valkey/frontend/resp"
)

// TicketBytes is the length of a Ticket.
const TicketBytes = 16

// Ticket is the secret by which a front port gets a session's receipts. Each server gives the session a new one.
type Ticket [TicketBytes]byte

// Terms end the greeting of a session that takes receipts. They are JSON, so that releases can add to them.
type Terms struct {
	WaitMs int64 `json:"wait_ms"` // A request may wait so long for a primary that serves.

	// Sent is how many of the next bytes of input a lost server may have run, unless a receipt says more.
	Sent uint64 `json:"sent,omitempty"`

	Recovery *Recovery `json:"recovery,omitempty"`
}

// Recovery asks what a session has done behind its last anchor. Most fields are that checkpoint's.
type Recovery struct {
	Ticket   Ticket `json:"ticket"`
	Point    Point  `json:"point"`
	Receipts uint64 `json:"receipts"`
	Taken    uint64 `json:"taken"`
	Output   uint64 `json:"output"`
	WaitMs   uint64 `json:"wait_ms,omitempty"`
	Waiting  uint64 `json:"waiting,omitempty"` // The blocked request, which now precedes the input, has so many bytes.
	Idle     bool   `json:"idle,omitempty"`    // Nothing was outstanding, so the session needs no proof.
}

// RecoveryOf returns the question about the anchor on which a decoder stands.
func RecoveryOf(d *Decoder) *Recovery {
	c := d.Checkpoint
	return &Recovery{
		Ticket: d.Ticket, Point: c.Point, Receipts: c.Receipts, Taken: c.Taken, Output: c.Output, WaitMs: c.WaitMs,
		Waiting: uint64(len(d.Waiting)),
	}
}

// Greeting returns the first request of a session. The word is New or Resume.
func (t Terms) Greeting(word string) []byte {
	text, _ := json.Marshal(t) // Numbers cannot fail.
	return resp.AppendCommand(nil, Command, Version, word, string(text))
}

// ParseTerms reads the last word of such a greeting.
func ParseTerms(text []byte) (t Terms, ok bool) {
	err := json.Unmarshal(text, &t)
	return t, err == nil && t.WaitMs >= 0
}

// Outcome answers a Recovery. It is zero if the session has had no effect behind its anchor.
type Outcome struct {
	Ran        uint64 // So many bytes of the input have run. Their replies follow the handshake.
	StateBytes uint64 // The state that they have left follows this line.
}

const outcomeFormat = "+OK %d %d\r\n"

// Append appends the outcome as a line.
func (o Outcome) Append(b []byte) []byte { return fmt.Appendf(b, outcomeFormat, o.Ran, o.StateBytes) }

// ParseOutcome reads such a line, with its end.
func ParseOutcome(line string) (o Outcome, ok bool) {
	_, err := fmt.Sscanf(line, outcomeFormat, &o.Ran, &o.StateBytes)
	return o, err == nil && o.StateBytes <= CarriedMax && string(o.Append(nil)) == line
}
