package web

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"sync/atomic"
	"time"
)

// Event is one message of a stream of server-sent events.
type Event struct {
	TimeMs int64  `json:"time-ms"`
	Type   string `json:"type"`
	Text   string `json:"text"`
}

// Feed sends events to every open stream. The events form a linked list that each stream follows at its own pace, so
// publishing never waits, and takes the same time for any number of streams. A nil Feed has no streams.
type Feed struct {
	// next is the empty link at the tail, which the next event fills.
	next    atomic.Pointer[link]
	streams atomic.Int32
}

// link is a node in a Feed's list. Closing filled publishes event and next.
type link struct {
	number uint64
	filled chan struct{}
	event  Event
	next   *link
}

// Stream adds a route that sends server-sent events, and returns their feed.
func (s *Server) Stream(pattern string) *Feed {
	f := &Feed{}
	f.next.Store(&link{filled: make(chan struct{})})
	s.routes.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
		if refusal, admitted := s.access.admit(r); !admitted {
			refusal.write(w)
			return
		}
		defer f.streams.Add(-1)
		if f.streams.Add(1) > streamsMax {
			Text(http.StatusServiceUnavailable, fmt.Sprintf("%d streams are open, which is the limit", streamsMax)).write(w)
			return
		}
		f.stream(w, r, func() bool { _, admitted := s.access.admit(r); return admitted })
	})
	return f
}

// Publish sends an event. Calls must not overlap.
func (f *Feed) Publish(kind, text string) {
	if f == nil || f.streams.Load() == 0 {
		return
	}
	l := f.next.Load()
	l.event = Event{time.Now().UnixMilli(), kind, text}
	l.next = &link{number: l.number + 1, filled: make(chan struct{})}
	f.next.Store(l.next)
	close(l.filled)
}

// stream writes events until the client leaves, falls too far behind, or is no longer authorized because the token has
// changed.
func (f *Feed) stream(w http.ResponseWriter, r *http.Request, admitted func() bool) {
	at, out := f.next.Load(), http.NewResponseController(w)
	w.Header().Set("Content-Type", "text/event-stream")
	w.Header().Set("X-Accel-Buffering", "no") // nginx would hold events back
	if r.Method != http.MethodGet {
		return
	}
	c := connOf(r)
	c.streaming.Store(true)
	defer c.streaming.Store(false)
	heartbeat := time.NewTicker(heartbeatEvery)
	defer heartbeat.Stop()
	for message := "retry: 1000\n\n"; admitted(); {
		_ = out.SetWriteDeadline(time.Now().Add(replyMax)) // If this fails, so does the write.
		behind := f.next.Load().number - at.number
		if behind > backlogMax {
			_, _ = io.WriteString(w, ": closed, as this stream has fallen too far behind\n\n")
			return
		}
		if _, err := io.WriteString(w, message); err != nil || behind == 0 && out.Flush() != nil {
			return
		}
		select {
		case <-r.Context().Done():
			return
		case <-heartbeat.C:
			message = ":\n\n"
		case <-at.filled:
			e := at.event
			e.Text = Printable(e.Text)
			data, _ := json.Marshal(e) // strings and a number always encode
			message, at = "data: "+string(data)+"\n\n", at.next
		}
	}
}
