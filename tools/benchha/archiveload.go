package main

import (
	"cmp"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
	"time"

	"valkey/frontend/resp"
	"valkey/testenv"
	"valkey/testenv/ha"
	"valkey/testenv/traffic"
)

const (
	recordBytes  = 1000
	recordsPerMB = 1_000_000 / recordBytes
	// batchPace is the steady writer's rest between two pipelines.
	batchPace = 2 * time.Millisecond
)

// records is a number of keys, which an endless series of writes overwrites in turn.
type records int

func (o options) records() records { return records(o.megabytes * recordsPerMB) }

// key scatters the writes by a prime, so that each pass has every key once.
func (r records) key(write int) string { return "record:" + strconv.Itoa(write*1_000_003%int(r)) }

// recordValue returns random hexadecimal digits, which compress to half at best.
func recordValue(write int) string {
	random, raw := rand.NewPCG(uint64(write), 0), make([]byte, 0, recordBytes)
	for len(raw) < recordBytes/2 {
		raw = binary.LittleEndian.AppendUint64(raw, random.Uint64())
	}
	return hex.EncodeToString(raw[:recordBytes/2])
}

func (r records) appendWrites(out []byte, first, n int) []byte {
	for write := first; write < first+n; write++ {
		out = resp.AppendCommand(out, "SET", r.key(write), recordValue(write))
	}
	return out
}

// fill makes the first pass.
func (r records) fill(n *ha.Node) error {
	client, err := n.Dial(testenv.Patience)
	if err != nil {
		return err
	}
	defer client.Close()
	var out []byte
	for first := 0; first < int(r) && err == nil; first += recordsPerMB {
		out = r.appendWrites(out[:0], first, recordsPerMB)
		err = sendBatch(client, out, recordsPerMB)
	}
	return err
}

// check compares a thousand keys, up to the last one written, with the state after so many writes.
func (r records) check(n *ha.Node, writes int) error {
	for write := writes - 1; write >= writes-int(r); write -= int(r) / 1000 {
		if got, err := n.Get(r.key(write)); err != nil || got != recordValue(write) {
			return cmp.Or(err, fmt.Errorf("%s: %s lacks write %d", testenv.LostData, r.key(write), write))
		}
	}
	return nil
}

// sendBatch sends n commands, and returns the first error among their replies.
func sendBatch(client *testenv.Client, commands []byte, n int) (refusal error) {
	if err := client.Send(commands); err != nil {
		return err
	}
	for range n {
		reply, err := client.Read()
		if err != nil {
			return err
		}
		if text, isError := reply.(testenv.Error); isError {
			refusal = cmp.Or(refusal, errors.New(string(text)))
		}
	}
	return refusal
}

// steadyWriter overwrites records at -rate. Each batch has the writes that are due, and then the batch's number.
type steadyWriter struct {
	*traffic.Writer
	client *testenv.Client
	// Read these only after stop.
	began   time.Time
	written int
}

func startSteadyWriter(o options, n *ha.Node) (*steadyWriter, error) {
	client, err := n.Dial(testenv.Patience)
	if err != nil {
		return nil, err
	}
	w := &steadyWriter{client: client, began: time.Now()}
	var out []byte
	w.Writer = traffic.StartWriter(fmt.Sprint("batches:", w.began.UnixNano()), batchPace, func(key, value string) error {
		due := min(int(time.Since(w.began).Seconds()*float64(o.rate*recordsPerMB))-w.written, recordsPerMB)
		out = o.records().appendWrites(out[:0], int(o.records())+w.written, due)
		out = resp.AppendCommand(out, "APPEND", key, value)
		err := sendBatch(client, out, due+1)
		if err == nil {
			w.written += due
		}
		return err
	})
	return w, nil
}

func (w *steadyWriter) stop() {
	w.Stop()
	w.client.Close()
}

// megabytes is the size of the acknowledged values.
func (w *steadyWriter) megabytes() float64 { return float64(w.written) / recordsPerMB }

// rate is in MB/s. A batch must have been acknowledged.
func (w *steadyWriter) rate() float64 {
	return w.megabytes() / w.Last().At.Sub(w.began).Seconds()
}

// lostSpan returns the time from the first acknowledged batch that held, the key's value, lacks, to the last one.
func (w *steadyWriter) lostSpan(held string) time.Duration {
	for _, batch := range w.Acked() {
		rest, isHeld := strings.CutPrefix(held, strconv.Itoa(batch.N)+",")
		if !isHeld {
			return w.Last().At.Sub(batch.At)
		}
		held = rest
	}
	return 0
}
