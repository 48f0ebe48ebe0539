package keyrestore

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"time"

	"valkey/cli/client"
	"valkey/cli/dumps"
	"valkey/cli/remote"
	"valkey/frontend/resp"
	"valkey/internal/slot"
)

// swapScript replaces each key that still has its old value, and returns the numbers of the others. ARGV[1] is empty if
// any value may be replaced. Four arguments follow for each key: the old payload and deadline, and the new ones. An
// empty payload stands for a missing key.
//
// WATCH would not do for many keys: one client's write would cancel them all, and a cluster needs an EXEC per slot.
//
// The script also runs on a full server, where it may be the cure. checkRoom keeps it from growing the data there.
const swapScript = `#!lua flags=allow-oom
local call, checks, missed = redis.call, ARGV[1] ~= '', {}
for i, key in ipairs(KEYS) do
  local old, new = ARGV[4*i-2], ARGV[4*i]
  if checks and ((call('DUMP', key) or '') ~= old or old ~= '' and call('PEXPIRETIME', key) ~= ARGV[4*i-1]+0) then
    missed[#missed+1] = i
  elseif new == '' then
    call('UNLINK', key)
  else
    local failure = redis.pcall('RESTORE', key, ARGV[4*i+1], new, 'REPLACE', 'ABSTTL').err
    if failure then return {missed, i, failure} end
  end
end
return {missed}`

const (
	// stagingKey begins the name under which a large value is built.
	stagingKey = "valkey-cli:restore:5f0c9e1b7a"
	// stagingMs is how long that key outlives a killed task.
	stagingMs = "600000"
)

func (t *keyTarget) errReply(command string) error {
	return fmt.Errorf("%s gives an unexpected reply to %s", t.Node, command)
}

// send sends the queued commands.
func (t *keyTarget) send() error {
	if err := cmp.Or(t.Conn.SetDeadline(time.Now().Add(dumps.TransferSilenceMax)), t.Conn.Flush()); err != nil {
		return t.Broken(err)
	}
	return nil
}

// reply reads the reply to a command on key. After an error the connection is closed, since more replies may follow.
func (t *keyTarget) reply(command string, key []byte) (resp.Value, error) {
	v, err := t.Conn.Reply()
	switch {
	case err != nil:
		return v, t.Broken(err)
	case v.IsError():
		return v, t.refuses(command, key, v.Str)
	}
	return v, nil
}

func (t *keyTarget) refuses(command string, key []byte, text string) error {
	t.Close()
	return remote.RefusalError{Node: t.Node, What: fmt.Sprintf("%s of %.200q", command, key), Text: text}
}

// measure sets old.memory of each change.
func (t *keyTarget) measure(changes []keyChange) error {
	for i := range changes {
		t.Conn.Queue("MEMORY", "USAGE", string(changes[i].key))
	}
	if err := t.send(); err != nil {
		return err
	}
	for i := range changes {
		v, err := t.reply("MEMORY USAGE", changes[i].key)
		if err != nil {
			return err
		}
		changes[i].old.memory = v.Int
	}
	return nil
}

// read sets the old payload and deadline of each change. The two need not be of one moment, as swap checks both.
func (t *keyTarget) read(changes []keyChange) error {
	for run := range runs(changes, pipelineBytes, false) {
		for i := range run {
			t.Conn.Queue("DUMP", string(run[i].key))
			t.Conn.Queue("PEXPIRETIME", string(run[i].key))
		}
		if err := t.send(); err != nil {
			return err
		}
		for i := range run {
			if err := t.receiveOld(&run[i]); err != nil {
				return err
			}
		}
	}
	return nil
}

func (t *keyTarget) receiveOld(c *keyChange) error {
	const missing = -2
	payload, err := t.reply("DUMP", c.key)
	if err != nil {
		return err
	}
	deadline, err := t.reply("PEXPIRETIME", c.key)
	if payload.Str == "" || deadline.Int == missing {
		c.old = keyValue{}
	} else {
		c.old.payload, c.old.expireAt = []byte(payload.Str), deadline.Int
	}
	return err
}

// swap makes changes, and counts them in done. With checks, it leaves out and returns those whose keys no longer have
// their old values.
func (t *keyTarget) swap(changes []keyChange, checks bool, done *Counts) (missed []keyChange, err error) {
	report := func(c *keyChange, made bool) {
		if made {
			done.count(c)
		} else {
			missed = append(missed, *c)
		}
	}
	bySlot := t.HasSlots()
	for run := range runs(changes, pipelineBytes, false) {
		var scripts [][]keyChange
		for keys := range runs(run, scriptBytes, bySlot) {
			if !keys[0].isLarge() {
				scripts = append(scripts, keys)
				continue
			}
			made, err := t.swapLarge(&keys[0], checks)
			if client.Code("OOM").In(remote.Refusal(err)) {
				err = fmt.Errorf("%s is too full to replace a large value: raise maxmemory first", t.Node)
			}
			if err != nil {
				return missed, fmt.Errorf("the key %.200q: %w", keys[0].key, err)
			}
			report(&keys[0], made)
		}
		if err := t.runScripts(scripts, checks, report); err != nil {
			return missed, err
		}
	}
	return missed, nil
}

func (t *keyTarget) runScripts(scripts [][]keyChange, checks bool, report func(c *keyChange, made bool)) error {
	for _, keys := range scripts {
		t.queueScript(keys, checks)
	}
	if err := t.send(); err != nil {
		return err
	}
	for _, keys := range scripts {
		v, err := t.reply("EVAL", keys[0].key)
		if err != nil || len(v.Elems) == 0 {
			return cmp.Or(err, t.errReply("EVAL"))
		}
		missed, failure := v.Elems[0].Elems, v.Elems[1:]
		for i := range keys {
			number := int64(i + 1)
			if len(failure) == 2 && failure[0].Int == number {
				return t.refuses("RESTORE", keys[i].key, failure[1].Str)
			}
			report(&keys[i], !slices.ContainsFunc(missed, func(n resp.Value) bool { return n.Int == number }))
		}
	}
	return nil
}

func (t *keyTarget) queueScript(keys []keyChange, checks bool) {
	const fixedWords, wordsPerKey = 4, 5
	w := t.Conn.Queued()
	w.Array(fixedWords + wordsPerKey*len(keys))
	w.BulkString("EVAL")
	w.BulkString(swapScript)
	w.BulkInt(int64(len(keys)))
	for i := range keys {
		w.Bulk(keys[i].key)
	}
	if checks {
		w.BulkString("checks")
	} else {
		w.BulkString("")
	}
	for i := range keys {
		c := &keys[i]
		w.Bulk(c.old.payload)
		w.BulkInt(c.old.expireAt)
		w.Bulk(c.wanted.payload)
		w.BulkInt(max(c.wanted.expireAt, 0))
	}
}

// swapLarge is swapScript for one large key. A server runs DUMP and RESTORE in slices only outside of scripts and
// transactions, so the value is built under another name, and then renamed.
func (t *keyTarget) swapLarge(c *keyChange, checks bool) (made bool, err error) {
	key, n := string(c.key), slot.Of(c.key)
	staging := stagingKey
	if t.HasSlots() {
		staging = slot.SetOf(slot.Range{First: n, Last: n}).Key(stagingKey)
	}
	if checks {
		if unchanged, err := t.watch(c); !unchanged {
			return false, err
		}
	}
	if !c.wanted.exists() {
		return t.transact([]string{"UNLINK", key})
	}
	if _, err := t.Exchange("RESTORE", staging, stagingMs, string(c.wanted.payload), "REPLACE"); err != nil {
		return false, err
	}
	deadline := []string{"PERSIST", key}
	if c.wanted.expireAt > 0 {
		deadline = []string{"PEXPIREAT", key, strconv.FormatInt(c.wanted.expireAt, 10)}
	}
	if made, err = t.transact([]string{"RENAME", staging, key}, deadline); !made && err == nil {
		_, err = t.Exchange("UNLINK", staging)
	}
	return made, err
}

// watch reports whether a key still has its old value, and if so leaves it watched.
func (t *keyTarget) watch(c *keyChange) (unchanged bool, err error) {
	if _, err := t.Exchange("WATCH", string(c.key)); err != nil {
		return false, err
	}
	now := []keyChange{{key: c.key}}
	if err := t.read(now); err != nil {
		return false, err
	}
	if now[0].old.equals(&c.old) {
		return true, nil
	}
	_, err = t.Exchange("UNWATCH")
	return false, err
}

// transact runs commands as a transaction, and reports false if a watched key has changed.
func (t *keyTarget) transact(commands ...[]string) (ran bool, err error) {
	var v resp.Value
	for _, command := range slices.Concat([][]string{{"MULTI"}}, commands, [][]string{{"EXEC"}}) {
		if v, err = t.Exchange(command...); err != nil {
			return false, err
		}
	}
	if i := slices.IndexFunc(v.Elems, resp.Value.IsError); i >= 0 {
		return false, remote.RefusalError{Node: t.Node, What: "EXEC", Text: v.Elems[i].Str}
	}
	return v.Kind != resp.KindNull, nil
}
