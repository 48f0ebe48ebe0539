package shell

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime/debug"
	"sync"

	"valkey/configs"
)

// logSink is the log's destination: standard output, or a file that CONFIG SET logfile may change. It also holds the
// connection to the system log.
type logSink struct {
	mu struct {
		sync.Mutex // held while a line is written, so that lines never mix
		out        io.Writer
		file       *os.File
		system     *syslog // nil for none
	}
}

// reopen directs the log to another file; an empty name is standard output. On an error the old one stays. A panic in
// any goroutine, and a fatal error of the runtime, is written to the file, too.
func (l *logSink) reopen(name string) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.reopenLocked(name)
}

func (l *logSink) reopenLocked(name string) (err error) {
	var f *os.File
	if name != "" {
		if name, err = filepath.Abs(name); err == nil { // CONFIG SET dir does not move the log
			f, err = os.OpenFile(name, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
		}
		if err != nil {
			return fmt.Errorf("Can't open the log file: %s", configs.Strerror(err)) //nolint:staticcheck // wire text
		}
	}
	err = debug.SetCrashOutput(f, debug.CrashOptions{})
	if l.mu.file != nil {
		err = errors.Join(err, l.mu.file.Close())
	}
	l.mu.file, l.mu.out = f, os.Stdout
	if f != nil {
		l.mu.out = f
	}
	return err
}

// Write writes one line, first reopening the log file if it was rotated. Valkey opens its log for every line, so the
// tools that rotate it send no signal.
func (l *logSink) Write(line []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if f := l.mu.file; f != nil && !hasItsName(f) {
		_ = l.reopenLocked(f.Name()) // If reopening fails, keep writing to the old file.
	}
	return l.mu.out.Write(line)
}

// toSystem sends a message to the system log, if that is on.
func (l *logSink) toSystem(level severity, message string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.mu.system != nil {
		l.mu.system.send(level, oneLine(message))
	}
}

// hasItsName reports whether the path by which f was opened still refers to f.
func hasItsName(f *os.File) bool {
	open, openErr := f.Stat()
	named, err := os.Stat(f.Name())
	return openErr == nil && err == nil && os.SameFile(open, named)
}
