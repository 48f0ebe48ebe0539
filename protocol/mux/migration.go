package mux

import "encoding/binary"

// Home names a stream on whichever link it is: by the Ping.Name of the link that opened it, and its ID there.
type Home struct {
	Link uint64
	ID   uint32
}

const (
	migrateBytes = nameBytes + 4 + 4 // a Home, and the number of the attempt
	resumeBytes  = 4 + 4             // Stream.received and Stream.allowed
)

// AllowMigration makes the outbox keep the data that it sends, and acknowledge the other end's. It tells the other end
// to do the same. The server must have announced that it knows migration, and no data may have passed yet.
func (o *Outbox) AllowMigration() {
	o.history.limit = historyMax
	o.buf = appendHeader(o.buf, KindAck, 0, 0)
}

// AllowsMigration reports whether the link's streams can migrate.
func (o *Outbox) AllowsMigration() bool { return o.history.limit > 0 }

// hasDataInFlight reports whether the other end has yet to acknowledge some data. That takes migration.
func (o *Outbox) hasDataInFlight() bool {
	return o.AllowsMigration() && o.history.sent > o.history.acknowledged
}

// Trust lets a server keep as much unacknowledged data as a front port. It is called once a client has logged in.
func (o *Outbox) Trust() {
	if o.AllowsMigration() {
		o.history.limit = historyMax
	}
}

// Track must see every frame that arrives, also for a closed stream. It reports whether an acknowledgement is due.
// Until then, that waits for the next batch.
func (o *Outbox) Track(f *Frame) (isDue bool) {
	switch h := &o.history; {
	case f.Kind == KindAck:
		h.limit = max(h.limit, strangerHistoryMax)
		h.acknowledged += uint64(f.Value)
		h.forget()
	case f.Kind == KindData && o.AllowsMigration():
		o.owed += len(f.Bytes)
	}
	return o.owed >= owedMax
}

func (o *Outbox) acknowledge() {
	if o.owed >= owedMax || o.owed > 0 && len(o.buf) > 0 {
		o.buf, o.owed = appendHeader(o.buf, KindAck, 0, uint32(o.owed)), 0
	}
}

// Recall takes the streams off a link that is being replaced, each with the data that may not have arrived. They send
// nothing until Resume. The caller must neither write to the link again, nor pass on what arrives there.
func (o *Outbox) Recall(streams []*Stream) {
	byID := make(map[uint32]*Stream, len(streams))
	for _, s := range streams {
		byID[s.id] = s
		s.isRecalled, s.credit = true, 0
		s.next, s.queued = nil, false
	}
	var frames Decoder
	for _, batch := range append(o.history.batches, sentBatch{frames: o.buf}) {
		for rest := batch.frames; len(rest) > 0; {
			var f *Frame
			f, rest, _ = frames.Next(rest) // A batch consists of whole frames of our own.
			if s := byID[f.Stream]; s != nil && f.Kind == KindData {
				s.recalled = append(s.recalled, f.Bytes...)
			}
		}
	}
	*o = Outbox{}
}

// IsRecalled reports whether the stream is between Outbox.Recall and Outbox.Resume.
func (s *Stream) IsRecalled() bool { return s.isRecalled }

// Migrate asks the server to continue a recalled stream on this link, under a new ID.
func (o *Outbox) Migrate(s *Stream, id uint32, home Home) {
	s.id = id
	s.attempts++
	o.buf = binary.BigEndian.AppendUint64(appendHeader(o.buf, KindMigrate, id, migrateBytes), home.Link)
	o.buf = binary.BigEndian.AppendUint32(o.buf, home.ID)
	o.buf = binary.BigEndian.AppendUint32(o.buf, s.attempts)
}

// Home returns the stream that a frame of KindMigrate asks for.
func (f *Frame) Home() Home {
	return Home{Link: f.Name(), ID: binary.BigEndian.Uint32(f.Bytes[nameBytes:])}
}

func (f *Frame) attempt() uint32 { return binary.BigEndian.Uint32(f.Bytes[nameBytes+4:]) }

// IsPast reports whether a later attempt has overtaken this frame of KindMigrate, on another link.
func (s *Stream) IsPast(f *Frame) bool { return f.attempt() <= s.attempts }

// Adopt answers the frame of KindMigrate for a recalled stream.
func (o *Outbox) Adopt(s *Stream, f *Frame) {
	s.id, s.attempts = f.Stream, f.attempt()
	o.AskToResume(s)
}

// AskToResume tells the other end how much of the stream has arrived, and how much more it may send.
func (o *Outbox) AskToResume(s *Stream) {
	o.buf = binary.BigEndian.AppendUint32(appendHeader(o.buf, KindResume, s.id, resumeBytes), s.received)
	o.buf = binary.BigEndian.AppendUint32(o.buf, uint32(s.allowed))
}

// Resume handles a frame of KindResume: it sends what the other end lacks, and lets the stream go on. It reports false
// if those bytes are forgotten, or the frame does not fit the stream.
func (o *Outbox) Resume(s *Stream, f *Frame) bool {
	missing, credit := s.sent-binary.BigEndian.Uint32(f.Bytes), binary.BigEndian.Uint32(f.Bytes[4:])
	if !s.isRecalled || credit > creditMax || missing > credit || int(missing) > len(s.recalled) {
		return false
	}
	if missing > 0 {
		o.buf = append(appendHeader(o.buf, KindData, s.id, missing), s.recalled[len(s.recalled)-int(missing):]...)
		o.history.sent += uint64(missing)
		o.hasData = true
	}
	s.isRecalled, s.recalled = false, nil
	s.credit = int32(credit - missing)
	o.Schedule(s, 0)
	return true
}
