package main

import (
	"errors"
	"fmt"
	"hash/maphash"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"valkey/testenv/history"
)

// A trial reads a disk's files to find out which of the clients' numbered ("tracked") writes it holds. No server of the
// fleet is asked.

// A server's data folder has its dump, its AOF, and what it has set aside.
const (
	dumpFile    = "dump.rdb"
	logFolder   = "appendonlydir"
	asideFolder = "set-aside"
)

// loggedWrite matches a tracked write (a client's addition of a unique number to journalKey) in an append-only file, or
// in a piece of a replication stream.
var loggedWrite = regexp.MustCompile(`SADD\r\n\$\d+\r\n` + regexp.QuoteMeta(journalKey) + `\r\n\$\d+\r\n(\d+)\r\n`)

// dataFileName matches the name of a log or a dump. A restore adds a number to a name that is taken.
var dataFileName = regexp.MustCompile(`\.(aof|rdb(\.\d+)?)$`)

// readFiles returns the finished dumps and logs below a folder, by their paths.
func readFiles(dir string) (map[string][]byte, error) {
	files := map[string][]byte{}
	err := filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err == nil && dataFileName.MatchString(path) && !strings.HasPrefix(entry.Name(), "temp") {
			files[path], err = os.ReadFile(path)
		}
		if errors.Is(err, fs.ErrNotExist) {
			delete(files, path)
			return nil
		}
		return err
	})
	return files, err
}

// writesIn returns the tracked writes in some files.
func (o *operator) writesIn(files map[string][]byte) (map[int64]bool, error) {
	found := map[int64]bool{}
	for path, content := range files {
		numbers, err := o.writesInFile(path, content)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", path, err)
		}
		for _, n := range numbers {
			found[n] = true
		}
	}
	return found, nil
}

// writesInFile returns the numbers of the clients' tracked writes that one file contains. It searches an AOF directly.
// A dump is loaded into a server outside the fleet, and the result is cached.
func (o *operator) writesInFile(path string, content []byte) (numbers []int64, err error) {
	if filepath.Ext(path) == ".aof" {
		for _, match := range loggedWrite.FindAllSubmatch(content, -1) {
			n, _ := strconv.ParseInt(string(match[1]), 10, 64) // The pattern admits only digits.
			numbers = append(numbers, n)
		}
		return numbers, nil
	}
	sum := maphash.Bytes(checksumSeed, content)
	if numbers, known := o.dumps[sum]; known || len(content) == 0 {
		return numbers, nil
	}
	err = o.withDump(content, func(reader *process) error {
		reply, err := reader.read(command{"SMEMBERS", journalKey})
		if err == nil {
			numbers, err = history.ParseNumbers(texts(reply))
		}
		return err
	})
	o.dumps[sum] = numbers
	return numbers, err
}

// onDisk syncs a machine's disk, and returns the numbers of the clients' writes that it holds now.
func (o *operator) onDisk(m *machine) (map[int64]bool, error) {
	m.server.Freeze()
	files, err := readFiles(m.disk.Dir)
	if o.event.needs == needsPowerCuts {
		err = errors.Join(err, m.disk.Sync())
	}
	m.server.Thaw()
	if err != nil {
		return nil, err
	}
	return o.writesIn(files)
}

// survey records, in each disk's held set, which of the clients' writes its files contain now.
func (o *operator) survey() error {
	for _, m := range o.machines {
		found, err := o.onDisk(m)
		if err != nil {
			return err
		}
		maps.Copy(m.held, found)
	}
	return nil
}

// saveAndRewrite has a server replace its dump and its AOF, whether or not it uses them. limit is for each wait.
func (t *trial) saveAndRewrite(server *process, limit time.Duration) error {
	err := t.await(limit, func() error {
		_, err := server.pipeline(patience, command{"SAVE"}, command{"BGREWRITEAOF"})
		return err
	})
	if err != nil {
		return err
	}
	return t.await(limit, func() error {
		info, err := server.info()
		if err == nil && (isRewriting(info) || info["aof_last_bgrewrite_status"] != "ok") {
			return fmt.Errorf("%s has not rewritten its append-only file", server.node.Name)
		}
		return err
	})
}

func isRewriting(info map[string]string) bool {
	return info["aof_rewrite_in_progress"] == "1" || info["aof_rewrite_scheduled"] == "1"
}

// renewFiles has every copy save and rewrite, which destroys whatever only an unused file had. It returns the tracked
// writes in the primary's new dump.
func (o *operator) renewFiles() (map[int64]bool, error) {
	o.say("saving and rewriting")
	for _, m := range o.copies {
		if err := o.saveAndRewrite(m.server, patience); err != nil {
			return nil, err
		}
	}
	dump, err := os.ReadFile(filepath.Join(o.copies[0].disk.Dir, dumpFile))
	if err != nil {
		return nil, err
	}
	return o.writesIn(map[string][]byte{dumpFile: dump})
}

// auditDisks checks that no acknowledged write that a surviving disk has ever held was erased. Each must be in served
// (the writes that the fleet now serves), in data that a server has set aside, or in the data that a restore has saved.
// A replaced AOF does not count, since it is deleted when it is due.
func (o *operator) auditDisks(served map[int64]bool) error {
	kept := maps.Clone(served)
	folders := []string{filepath.Join(o.access.host.Dir, replacedFolder)}
	for _, m := range o.machines {
		folders = append(folders, filepath.Join(m.disk.Dir, asideFolder))
	}
	for _, folder := range folders {
		files, err := readFiles(folder)
		if err != nil {
			return err
		}
		found, err := o.writesIn(files)
		if err != nil {
			return err
		}
		o.say("%s has %d files with %d tracked writes", folder, len(files), len(found))
		maps.Copy(kept, found)
	}
	var all []error
	for _, m := range o.machines {
		if err := describeLoss(erased(o.clients.Writes(), m.held, kept)); err != nil {
			all = append(all, fmt.Errorf("the disk of %s held what no file keeps: %w", m.Name, err))
		}
	}
	return errors.Join(all...)
}

// erased returns the acknowledged writes that a disk once had (held) and that exist nowhere now (are not in kept).
func erased(writes []history.Write, held, kept map[int64]bool) []history.Write {
	return slices.DeleteFunc(slices.Clone(writes), func(w history.Write) bool {
		return w.Outcome != history.Acknowledged || !held[w.Number] || kept[w.Number]
	})
}
