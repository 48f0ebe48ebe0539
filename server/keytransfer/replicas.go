package keytransfer

import (
	"bytes"
	"fmt"
	"time"

	"valkey/frontend/resp"
	"valkey/internal/integer"
)

const (
	// waitRoundMs bounds one WAIT. The replicas are counted again after it, as one may have been flagged as failed.
	waitRoundMs = 100
	// waitInsideMs bounds the wait for replicas inside a transaction or script, which blocks all other clients.
	waitInsideMs = 1000
)

// awaitReplicas waits until the replicas of the target, a cluster node, have the keys that it has just accepted, and
// returns an error if they do not. Otherwise the node's death would lose keys that two servers have held so far. A
// target that refuses WAIT, for example for lack of permission, is trusted, as Valkey trusts every target.
func (t *attempt) awaitReplicas(keys [][]byte) error {
	if !t.m.Asking {
		return nil
	}
	limitMs := t.m.Timeout
	if t.m.Inside {
		limitMs = min(limitMs, waitInsideMs)
	}
	for start := time.Now(); ; {
		var wanted int
		t.c.hold(func() { wanted = t.c.m.Replicas(t.m.Address, keys[0]) })
		switch {
		case wanted == 0:
			return nil
		case t.broken:
			return errReading
		}
		have, err := t.countCopies(wanted, min(limitMs, waitRoundMs))
		if err != nil || have >= wanted {
			return err
		}
		if time.Since(start).Milliseconds() >= limitMs {
			t.takeBack(keys)
			return errReplicas(have, wanted)
		}
	}
}

// countCopies asks the target how many of its replicas have the keys. A refusal of WAIT counts as enough.
func (t *attempt) countCopies(wanted int, withinMs int64) (int, error) {
	if t.write(resp.AppendCommand(nil, "WAIT", fmt.Sprint(wanted), fmt.Sprint(withinMs))) != nil {
		return 0, errWriting
	}
	line, err := t.read(2 * t.timeout)
	switch {
	case err != nil:
		return 0, errReading
	case bytes.HasPrefix(line, []byte("-NOPERM")), bytes.HasPrefix(line, []byte("-ERR unknown command")):
		t.c.hold(t.c.m.warnUnconfirmed)
		return wanted, nil
	}
	count, _ := integer.Parse(bytes.TrimPrefix(line, []byte(":"))) // Any other reply confirms nothing.
	return int(count), refusedBy(line)
}

// takeBack deletes keys on the target, on a best-effort basis. A copy left there would make the next attempt fail, and
// would come back to life if a client deleted the key here.
func (t *attempt) takeBack(keys [][]byte) {
	var commands []byte
	for _, key := range keys {
		commands = resp.AppendCommand(resp.AppendCommand(commands, "ASKING"), []byte("UNLINK"), key)
	}
	err := t.write(commands)
	for i := 0; i < 2*len(keys) && err == nil; i++ {
		_, err = t.read(t.timeout)
	}
}

func (m *Migrator) warnUnconfirmed() {
	if !m.warned {
		m.warned = true
		m.Log.Warn().
			Msg("A target of MIGRATE refuses WAIT, so keys are deleted here before its replicas are known to have them")
	}
}
