package testenv

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
)

// logTailMax is how many bytes of a log a failure shows.
const logTailMax = 8 << 10

// Log is everything that the process has written.
func (p *Process) Log() string {
	b, err := os.ReadFile(p.LogFile)
	if err != nil {
		return err.Error()
	}
	return string(b)
}

// LogTail returns the end of the log, for a failure message.
func (p *Process) LogTail() string { return tail(p.Log()) }

func tail(log string) string {
	if len(log) > logTailMax {
		return "...\n" + log[len(log)-logTailMax:]
	}
	return log
}

// crashLine matches the first line of a crash. The first group has the runtime's reports. The second has a fatal
// signal, and the panics that the server or net/http has caught and logged.
var crashLine = regexp.MustCompile(`(?m)^((?:panic: |fatal error: |WARNING: DATA RACE).*)|` +
	`(^SIG[A-Z]+: .*|crashed by (?:panic|signal): .*|http: panic serving .*)`)

// FindCrash returns the first panic, fatal error or data race in a program's output, or nil. The error's text contains
// "panic: ", "fatal error: " or "WARNING: DATA RACE", which tells the test report not to retry the test.
func FindCrash(name, output string) error {
	found := crashLine.FindStringSubmatch(output)
	switch {
	case found == nil:
		return nil
	case found[1] != "":
		return fmt.Errorf("%s: %s", name, found[1])
	default:
		return fmt.Errorf("%s: fatal error: %s", name, found[2])
	}
}

// ExpectCrash says that the test crashes the process on purpose.
func (p *Process) ExpectCrash() { p.crashExpected = true }

// Watch ties the process to a test. At the test's end the process is killed, and a crash in its log fails the test.
// A test that has failed shows the tail of each log, and has the whole logs in its ArtifactDir.
func (p *Process) Watch(t testing.TB) {
	t.Helper()
	logs := logsOf(t)
	t.Cleanup(func() {
		p.killWithChildren()
		if p.cmd == nil {
			return
		}
		log := p.Log()
		if err := FindCrash(p.Name, log); err != nil && !p.crashExpected {
			t.Error(err)
		}
		// Servers that ran one after another in the same folder share a log file, so keep it only once.
		if !slices.ContainsFunc(*logs, func(l keptLog) bool { return l.file == p.LogFile }) {
			*logs = append(*logs, keptLog{p.Name, p.LogFile, strings.Join(p.cmd.Args, " "), log})
		}
	})
}

// Spawn starts any command as a process that the test watches.
func Spawn(t testing.TB, cmd *exec.Cmd) *Process {
	t.Helper()
	p := &Process{Name: filepath.Base(cmd.Path), LogFile: filepath.Join(t.TempDir(), "log")}
	p.Watch(t)
	if err := p.Start(cmd); err != nil {
		t.Fatalf("testenv: %v", err)
	}
	return p
}

// keptLog is a log that was read before its folder was removed.
type keptLog struct{ name, file, command, text string }

// keptLogs maps the name of each running test to its *[]keptLog.
var keptLogs sync.Map

// logsOf returns the logs that a test shows if it fails. They are shown only after all of the test's processes have
// ended, because a crash found in the last process may be what fails the test.
func logsOf(t testing.TB) *[]keptLog {
	t.Helper()
	entry, known := keptLogs.LoadOrStore(t.Name(), new([]keptLog))
	logs := entry.(*[]keptLog)
	if !known {
		t.Cleanup(func() {
			keptLogs.Delete(t.Name())
			if t.Failed() {
				showLogs(t, *logs)
			}
		})
	}
	return logs
}

func showLogs(t testing.TB, logs []keptLog) {
	t.Helper()
	slices.Reverse(logs) // Cleanups run in the reverse order of the starts.
	for i, log := range logs {
		file := filepath.Join(t.ArtifactDir(), fmt.Sprintf("%02d-%s.log", i+1, log.name))
		t.Logf("%s, of %s:\n%s", filepath.Base(file), log.command, tail(log.text))
		if err := os.WriteFile(file, []byte(log.text), 0o644); err != nil {
			t.Error(err)
		}
	}
}
