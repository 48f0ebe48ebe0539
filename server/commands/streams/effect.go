package streams

import (
	"strconv"

	"valkey/server/engine"
	"valkey/store/streams"
)

// teller records a command's changes to a consumer group as effects: deterministic commands for the replicas and the
// AOF.
type teller struct {
	c   *engine.Call
	key []byte
	g   streams.Group
}

// Command names and options for building effects.
var (
	wordZero           = []byte("0")
	wordXAck           = []byte("XACK")
	wordXDel           = []byte("XDEL")
	wordXTrim          = []byte("XTRIM")
	wordMaxLen         = []byte("MAXLEN")
	wordXSetID         = []byte("XSETID")
	wordMaxDeletedID   = []byte("MAXDELETEDID")
	wordXClaim         = []byte("XCLAIM")
	wordTime           = []byte("TIME")
	wordRetryCount     = []byte("RETRYCOUNT")
	wordForce          = []byte("FORCE")
	wordJustID         = []byte("JUSTID")
	wordLastID         = []byte("LASTID")
	wordXGroup         = []byte("XGROUP")
	wordSetID          = []byte("SETID")
	wordEntriesRead    = []byte("ENTRIESREAD")
	wordCreateConsumer = []byte("CREATECONSUMER")
)

// tellClaim records an XCLAIM that makes entry p pending for consumer. If the entry has been deleted, the same XCLAIM
// removes it from the pending list. id is the entry's ID as the client wrote it, or nil to format p.ID.
func (t *teller) tellClaim(id []byte, p streams.Pending, consumer streams.Consumer) {
	if !t.c.WantsEffects() {
		return
	}
	var room [2*idRoom + 2*20]byte
	b := room[:0]
	if id == nil {
		b = p.ID.Append(b)
		id = b
	}
	from := len(b)
	b = strconv.AppendInt(b, p.At, 10)
	at := b[from:]
	from = len(b)
	b = strconv.AppendInt(b, p.Count, 10)
	count := b[from:]
	from = len(b)
	b = t.g.LastID().Append(b)
	t.c.Effect(wordXClaim, t.key, t.g.Name(), consumer.Name(), wordZero, id, wordTime, at, wordRetryCount, count,
		wordForce, wordJustID, wordLastID, b[from:])
}

// tellLastID records an XGROUP SETID with the group's last delivered ID and its count of entries read.
func (t *teller) tellLastID() {
	if t.c.WantsEffects() {
		// A count that has overflowed is negative, and XGROUP SETID would refuse it.
		read := max(t.g.Read(), streams.ReadUnknown)
		t.c.Effect(wordXGroup, wordSetID, t.key, t.g.Name(), t.g.LastID().Append(nil), wordEntriesRead,
			strconv.AppendInt(nil, read, 10))
	}
}

// tellUnclaimed records the creation of a new consumer that has no pending entry. With a pending entry, the XCLAIM from
// tellClaim has already created the consumer.
func (t *teller) tellUnclaimed(consumer streams.Consumer) {
	if consumer.Pending() == 0 {
		t.tellConsumer(consumer.Name())
	}
}

func (t *teller) tellConsumer(name []byte) {
	if t.c.WantsEffects() {
		t.c.Effect(wordXGroup, wordCreateConsumer, t.key, t.g.Name(), name)
	}
}
