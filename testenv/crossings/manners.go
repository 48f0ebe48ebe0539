package main

import (
	"fmt"
	"slices"
	"time"

	"valkey/testenv"
	"valkey/testenv/history"
	"valkey/testenv/traffic"
)

const (
	// batchWrites is how many tracked writes sendBatch sends at once. A batch is sent every batchPause.
	batchWrites = 5
	batchPause  = 250 * time.Millisecond
)

// These manners add a [repeater] to the clients. Their batches are polite.
const (
	repeating    testenv.Manner = "repeating"
	multiplexing testenv.Manner = "multiplexing"
)

var manners = append(slices.Clone(testenv.Manners), repeating, multiplexing)

// windows has the repeater's window for each manner that repeats.
var windows = map[testenv.Manner]int{repeating: 1, multiplexing: multiplexedMax}

func (c crossing) repeats() bool { return windows[c.manner] > 0 }

// mannerFits reports whether all servers of a trial are expected to cope with the way its clients send requests
// (c.manner). A tight disk has no room to log large values.
func (c crossing) mannerFits() bool {
	return c.manner != testenv.LargeValues || c.state.name != tightDisk
}

// prepareManner builds the large requests that precede each batch (see [testenv.Ballast]), if the trial sends in the
// manner LargeValues.
func (c *clients) prepareManner() error {
	if c.t.manner != testenv.LargeValues {
		return nil
	}
	conn, err := c.connect()
	if err != nil {
		return err
	}
	defer conn.Close()
	c.ballast, err = testenv.Ballast(conn, tag+"ballast")
	return err
}

// sendBatch makes several writes that the audit tracks, over a new connection and in the trial's [testenv.Manner] of
// sending. It fails if a reply is missing, but not if a reply is an error.
func (c *clients) sendBatch() error {
	conn, err := c.connect()
	if err != nil {
		return err
	}
	defer conn.Close()
	requests, writes := slices.Clone(c.ballast), make([]history.Write, batchWrites)
	for i := range writes {
		writes[i] = c.Begin()
		requests = append(requests, testenv.AppendCommand(nil, "SADD", journalKey, writes[i].Number))
	}
	manner := c.t.manner
	if c.t.repeats() {
		manner = testenv.Polite
	}
	replies, err := manner.Exchange(conn, askMax, requests...)
	for i, w := range writes {
		if at := len(c.ballast) + i; at >= len(replies) {
			c.End(w, err)
		} else {
			c.End(w, traffic.ErrorIn(replies[at]))
		}
	}
	if err != nil {
		return fmt.Errorf("a batch in the manner %s: %w", c.t.manner, err)
	}
	return nil
}
