package main

import (
	"encoding/binary"
	"fmt"
	"hash/maphash"
	"maps"
	"math/rand/v2"
	"slices"

	"valkey/testenv/history"
)

const (
	// tag begins every key, so that all are in one slot.
	tag        = "{x}"
	journalKey = tag + "journal"
	listKey    = tag + "list"

	oldKeys       = 1000
	valueBytesMin = 128
	// distantSeconds is a TTL that makes a key evictable, but outlasts every trial.
	distantSeconds = 86400
	// batchCommands is the most commands in one of the trial's pipelines, which keeps buffers small.
	batchCommands = 50
)

func key(kind string, n int) string { return fmt.Sprint(tag, kind, ":", n) }

func oldKey(n int) string { return key("old", n) }

// value returns incompressible bytes that depend only on n. For the same n, a shorter value is a prefix of a longer
// one.
func value(n, bytes int) string {
	var seed [32]byte
	binary.LittleEndian.PutUint64(seed[:], uint64(n))
	data := make([]byte, bytes)
	_, _ = rand.NewChaCha8(seed).Read(data) // It never fails.
	return string(data)
}

// oldData is what every server holds before the first fault: strings, and one list. No client changes it.
type oldData struct {
	valueBytes int
	listItems  int
	// evictable gives the strings a TTL, which allows a server to evict them. It must not do so while it has free memory.
	evictable bool
}

func (d oldData) value(n int) string { return value(n, max(d.valueBytes, valueBytesMin)) }

func (d oldData) list() []string {
	items := make([]string, max(d.listItems, 1))
	for n := range items {
		items[n] = d.value(oldKeys + n)
	}
	return items
}

func (d oldData) commands() (all []command) {
	for n := range oldKeys {
		set := command{"SET", oldKey(n), d.value(n)}
		if d.evictable {
			set = append(set, "EX", distantSeconds)
		}
		all = append(all, set)
	}
	all = append(all, command{"DEL", listKey}) // The commands may be sent again.
	for _, item := range d.list() {
		all = append(all, command{"RPUSH", listKey, item})
	}
	return all
}

func (d oldData) verify(c contents) error {
	wanted := map[string]uint64{listKey: checksum(d.list()...)}
	for n := range oldKeys {
		wanted[oldKey(n)] = checksum(d.value(n))
	}
	var missing, wrong int
	for name, want := range wanted {
		if sum, found := c.sums[name]; !found {
			missing++
		} else if sum != want {
			wrong++
		}
	}
	if missing+wrong > 0 {
		return fmt.Errorf("of %d old keys, %d are missing and %d have a wrong value", len(wanted), missing, wrong)
	}
	return nil
}

// contents is a server's data as read by a client. The trial computes the checksums itself.
type contents struct {
	sums    map[string]uint64
	journal []int64
	probe   string
}

var checksumSeed = maphash.MakeSeed()

func checksum(parts ...string) (sum uint64) {
	for _, part := range parts {
		sum = maphash.Comparable(checksumSeed, [2]uint64{sum, maphash.String(checksumSeed, part)})
	}
	return sum
}

// texts flattens a reply into strings: the elements of an array, or else the reply itself.
func texts(reply any) (all []string) {
	switch reply := reply.(type) {
	case string:
		return []string{reply}
	case []any:
		for _, element := range reply {
			all = append(all, texts(element)...)
		}
		return all
	default:
		return []string{fmt.Sprint(reply)}
	}
}

func readContents(server *process, probe command) (contents, error) {
	c := contents{sums: map[string]uint64{}}
	listing, err := server.read(command{"KEYS", "*"})
	if err != nil {
		return c, err
	}
	names := slices.DeleteFunc(texts(listing), func(name string) bool { return name == oddKey })
	for batch := range slices.Chunk(names, batchCommands) {
		if err := c.readKeys(server, batch); err != nil {
			return c, err
		}
	}
	if probe == nil {
		return c, nil
	}
	reply, err := server.read(probe)
	c.probe = fmt.Sprint(reply...)
	return c, err
}

func (c *contents) readKeys(server *process, names []string) error {
	commands := make([]command, len(names))
	for i, name := range names {
		commands[i] = command{"TYPE", name}
	}
	types, err := server.read(commands...)
	if err != nil {
		return err
	}
	for i, name := range names {
		commands[i] = readCommand(fmt.Sprint(types[i]), name)
	}
	replies, err := server.read(commands...)
	if err != nil {
		return err
	}
	for i, name := range names {
		parts := texts(replies[i])
		if commands[i][0] == "SMEMBERS" {
			slices.Sort(parts)
		}
		c.sums[name] = checksum(parts...)
		if name == journalKey {
			c.journal, err = history.ParseNumbers(parts)
		}
	}
	return err
}

func readCommand(kind, name string) command {
	switch kind {
	case "string":
		return command{"GET", name}
	case "list":
		return command{"LRANGE", name, 0, -1}
	case "set":
		return command{"SMEMBERS", name}
	default:
		return command{"DUMP", name}
	}
}

// compare returns an error that names a difference.
func (c contents) compare(other contents) error {
	if len(c.sums) != len(other.sums) {
		return fmt.Errorf("%d keys against %d", len(c.sums), len(other.sums))
	}
	for _, name := range slices.Sorted(maps.Keys(c.sums)) {
		if sum, found := other.sums[name]; !found || sum != c.sums[name] {
			return fmt.Errorf("the key %s differs", name)
		}
	}
	if c.probe != other.probe {
		return fmt.Errorf("the feature's probe gives %.200q against %.200q", c.probe, other.probe)
	}
	return nil
}
