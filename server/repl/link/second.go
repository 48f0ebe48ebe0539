package link

import (
	"fmt"
	"strconv"
	"strings"
)

// A dual-channel sync takes three more dialogues: NewSecond on the new connection, up to the start of the snapshot, and
// then NewPairing and NewStream on the main connection, up to the start of the stream. A refusal in any of them ends
// both connections.

// NewSecond begins the dialogue on the second connection. Its answer has the replication id and offset of the snapshot,
// which follows on that connection.
func NewSecond(who Introduction) *Handshake {
	h := &Handshake{who: who}
	b := h.authenticate(nil)
	words := []string{
		"REPLCONF", "capa", "eof", "rdb-only", "1", "rdb-channel", "1",
		"listening-port", strconv.FormatInt(who.Port, 10), "version", who.Version,
	}
	b = h.ask(b, askSecond, append(words, who.codecWords()...)...)
	if who.Address != "" {
		b = h.ask(b, askSecond, "REPLCONF", "ip-address", who.Address)
	}
	h.hello = b
	return h
}

// NewPairing begins a dual-channel sync's handshake on the main connection. It sends the second connection's client id,
// under which the primary has reserved the replication stream for this replica.
func NewPairing(place Answer) *Handshake {
	h := &Handshake{}
	h.hello = h.ask(nil, askPairing, "REPLCONF", "set-rdb-client-id", place.clientID)
	return h
}

// NewStream begins the last handshake of a dual-channel sync, which sends PSYNC for the snapshot's offset once the
// primary has paired the two connections.
func NewStream(place Answer) *Handshake {
	h := &Handshake{who: Introduction{ID: place.ID, Offset: place.Offset}}
	h.hello = h.psync()
	return h
}

// dual handles a reply line in the handshakes begun by NewSecond and NewPairing. The one begun by NewStream gets an
// ordinary reply to PSYNC, which is handled elsewhere.
func (h *Handshake) dual(q question, line string) (Step, error) {
	switch {
	case strings.HasPrefix(line, "-"):
		return Step{}, fmt.Errorf("the primary refuses a copy over a second connection: %s", line)
	case q == askPlace:
		a, err := place(line)
		return Step{Answer: a}, err
	case q == askPairing:
		return Step{Answer: Answer{Verdict: Continue}}, nil
	case len(h.awaits) > 0:
		return Step{}, nil
	}
	h.awaits = append(h.awaits, askPlace)
	return Step{Send: []byte("SYNC\r\n")}, nil
}

// place parses the line that announces the snapshot: $ENDOFF:<offset> <id> <database> <client id>.
func place(line string) (Answer, error) {
	a := Answer{Verdict: FullSync}
	rest, found := strings.CutPrefix(line, "$ENDOFF:")
	words := strings.Fields(rest)
	if !found || len(words) != 4 || len(words[1]) != idBytes {
		return Answer{}, fmt.Errorf("not the place of a copy in its history: %q", line)
	}
	offset, errOffset := strconv.ParseInt(words[0], 10, 64)
	db, errDB := strconv.Atoi(words[2])
	_, errClientID := strconv.ParseUint(words[3], 10, 64)
	if errOffset != nil || errDB != nil || errClientID != nil || offset < 0 {
		return Answer{}, fmt.Errorf("not the place of a copy in its history: %q", line)
	}
	a.ID = words[1]
	a.Offset = offset
	a.clientID = words[3]
	a.DB = max(db, 0) // -1 means that the stream begins with a SELECT.
	return a, nil
}
