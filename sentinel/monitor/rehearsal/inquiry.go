package rehearsal

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"valkey/internal/backoff"
	"valkey/protocol/outlook"
	"valkey/sentinel/monitor/observe"
	"valkey/sentinel/warning"
)

const (
	// The delay between two requests for a server's results doubles from askAgainMin to askAgainMax.
	askAgainMin = 10 * time.Millisecond
	askAgainMax = 50 * time.Millisecond
	// inquiryMax limits an inquiry. It is longer than a server takes to give up on a test connection, even with a slow
	// name server.
	inquiryMax = 12 * time.Second
)

// inquiry tells one server to test its connections to the possible primaries of a rehearsal, and repeats that order
// until all results are in. It uses the sentinel's existing link, so it works even if this sentinel cannot open a new
// connection to that server.
type inquiry struct {
	server *observe.Server
	result *result
	order  []string
	// connectedAt is when the connection that carries the inquiry came up (Server.UpSince). The inquiry ends if the
	// sentinel reconnects.
	connectedAt time.Duration
	endsAt      time.Duration

	// targets are the run ids of the servers to test, in the same sequence as their addresses in q.order. Each becomes ""
	// when its result has arrived.
	targets []string
	askAt   time.Duration
	pause   time.Duration
	// waiting is set while the request to the server is unanswered.
	waiting bool
}

// newInquiry prepares the inquiry in which s tests its connections to targets, with the results going to into. It
// returns nil if s does not support rehearsals, or there is no other target.
func newInquiry(s *observe.Server, targets []*observe.Server, into *result) *inquiry {
	f := s.Fleet
	q := &inquiry{server: s, result: into, connectedAt: s.UpSince(), endsAt: f.Now + inquiryMax}
	var addresses []string
	for _, t := range targets {
		// An old server gets the fleet's login from the cut-over, which then raises the priorities.
		if t != s && s.Profile.Rehearses && !s.Hidden && (!s.IsOld() || t.Priority != 0) {
			q.targets = append(q.targets, t.RunID)
			addresses = append(addresses, t.AddressFor(s).String())
		}
	}
	for runID := range into.links {
		if !slices.Contains(q.targets, runID) {
			delete(into.links, runID)
		}
	}
	if len(addresses) == 0 {
		return nil
	}
	// The request's name includes the time, so that a restarted sentinel does not reuse an earlier name.
	name := outlook.Tag(f.ID) + "-" + strconv.FormatInt(int64(f.Now), 36)
	q.order = outlook.Order(name, addresses)
	return q
}

// advance tells the server to test its connections whenever that is due, and reports whether the inquiry is over.
func (q *inquiry) advance() (over bool) {
	s, f := q.server, q.server.Fleet
	isOpen := func(runID string) bool { return runID != "" }
	if !slices.ContainsFunc(q.targets, isOpen) || !s.Up() || s.UpSince() != q.connectedAt || f.Timer.Due(q.endsAt) {
		return true
	}
	if !q.waiting && f.Timer.Due(q.askAt) {
		q.waiting = true
		s.Inquire(q.order, q.read)
	}
	return false
}

// read stores the results in the reply r. An error reply ends the inquiry, and leaves the remaining connections
// untried.
func (q *inquiry) read(r observe.Reply) {
	q.waiting = false
	q.pause = backoff.Next(q.pause, askAgainMin, askAgainMax)
	q.askAt = q.server.Fleet.Now + q.pause
	for i, runID := range q.targets {
		switch {
		case runID == "":
		case i >= len(r.Items):
			delete(q.result.links, runID)
			q.targets[i] = ""
		case r.Items[i] != outlook.Pending:
			q.result.links[runID] = q.readLink(r.Items[i], runID)
			q.targets[i] = ""
		}
	}
}

// readLink parses item, the result for the target with runID. It leaves Gap.To nil for [Rehearsal.Link] to fill in,
// since results are stored by run id.
func (q *inquiry) readLink(item, runID string) link {
	why, failed := strings.CutPrefix(item, "-")
	switch {
	case item == runID || item == outlook.Unchecked:
		return link{unchecked: item == outlook.Unchecked}
	case !failed:
		return link{gap: Gap{From: q.server, Kind: warning.WrongServer, Error: "another server answers at that address"}}
	}
	kind, text := observe.Cause(why, warning.PrimaryauthWrong)
	switch {
	case observe.Forbidden(why):
		kind = warning.ReplicationDenied
	case strings.Contains(why, "without any password"):
		// The target has no password. A replica that sends one gets this error, and gives up.
		kind = warning.PrimaryauthWrong
	}
	text, _, _ = strings.Cut(text, ", with args beginning with")
	gap := Gap{From: q.server, Kind: ownKind(kind, why), Error: text}
	return link{gap: gap.after(q.result.links[runID].gap)}
}
