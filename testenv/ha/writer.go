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
	client := &traffic.Sticky{Find: f.dialPrimary, Limit: writeMax}
	if f.test != nil {
		return traffic.StartWriter(WriteKey, traffic.TestPace, client.Append), nil
	}
	return traffic.StartWriter(WriteKey, traffic.FlatOut, client.Append), nil
}

// dialPrimary connects to the server that a sentinel names. Each failure moves on to the next sentinel.
func (f *Fleet) dialPrimary(failures int, _ error) (*testenv.Client, error) {
	primary, err := f.Primary(f.Sentinels[failures%sentinels], addressMax)
	if err != nil {
		return nil, err
	}
	return primary.Dial(writeMax)
}

// Get returns the value of a string, as [traffic.Writer.Lost] takes it.
func (n *Node) Get(key string) (string, error) {
	value, err := Ask(n, testenv.Patience, "GET", key)
	return fmt.Sprint(value), err
}
