package ha

import (
	"fmt"
	"time"

	"valkey/testenv"
	"valkey/testenv/traffic"
)

// WriteKey is the key that the writers of this package append to.
const WriteKey = "ha:acknowledged"

const (
	writeMax   = 500 * time.Millisecond
	addressMax = 200 * time.Millisecond
)

// StartWriter deletes WriteKey and starts a Writer that asks the sentinels for the primary again after every error.
func (f *Fleet) StartWriter(primary *Node) (*traffic.Writer, error) {
	if _, err := Ask(primary, askMax, "DEL", WriteKey); err != nil {
		return nil, err
	}
	follow := follower{fleet: f}
	if f.test != nil {
		return traffic.StartWriter(WriteKey, traffic.TestPace, follow.append), nil
	}
	return traffic.StartWriter(WriteKey, traffic.FlatOut, follow.append), nil
}

// follower is a connection to the primary, which it finds by asking the sentinels in turn.
type follower struct {
	fleet *Fleet
	// conn is nil while the primary is unknown.
	conn     *testenv.Client
	sentinel int
}

func (f *follower) append(key, value string) error {
	if f.conn == nil {
		primary, err := f.fleet.Primary(f.fleet.Sentinels[f.sentinel%sentinels], addressMax)
		if err == nil {
			f.conn, err = primary.Dial(writeMax)
		}
		if err != nil {
			f.sentinel++
			return err
		}
	}
	_, err := f.conn.Ask(writeMax, "APPEND", key, value)
	if err != nil {
		f.conn.Close()
		f.conn = nil
	}
	return err
}

// Get returns the value of a string, as [traffic.Writer.Lost] takes it.
func (n *Node) Get(key string) (string, error) {
	value, err := Ask(n, testenv.Patience, "GET", key)
	return fmt.Sprint(value), err
}
