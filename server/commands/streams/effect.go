package streams

import (
	"strconv"

	"valkey/server/engine"
	"valkey/store/streams"
)

// teller records what a command did to a group, in commands that do the same wherever they run.
type teller struct {
	c   *engine.Call
	key []byte
	g   streams.Group
}

// Words of effects.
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

// tellClaim says that an entry is pending for a consumer, or, if the entry is deleted, that it is so no more. id is its
// ID as the client wrote it, or nil.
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

// tellLastID says up to where the group was delivered entries.
func (t *teller) tellLastID() {
	if t.c.WantsEffects() {
		read := max(t.g.Read(), streams.ReadUnknown) // a count that has overflowed would be refused
		t.c.Effect(wordXGroup, wordSetID, t.key, t.g.Name(), t.g.LastID().Append(nil), wordEntriesRead,
			strconv.AppendInt(nil, read, 10))
	}
}

// tellUnclaimed creates a new consumer that has no pending entry, which no XCLAIM of tellClaim has therefore named.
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
