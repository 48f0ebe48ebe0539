//go:build cgo

package modhost

import (
	"crypto/rand"
	"encoding/hex"
	"fmt"
	"os"
	"strings"
	"syscall"
	"time"
	"unsafe"

	"valkey/frontend/session"
	"valkey/internal/clock"
)

// The functions in this file need no lock, except where they read the engine's clock or statistics.

func log(level int, message string, fields ...session.LogField) {
	host.engine.Front.Host.Log(level, message, fields...)
}

// log writes a line about the module, with its name as a field.
func (m *Module) log(level int, message string, fields ...session.LogField) {
	log(level, message, append(fields, session.LogText("module", m.name))...)
}

var logLevels = map[string]int{
	"debug": session.LogDebug, "verbose": session.LogVerbose, "notice": session.LogNotice, "warning": session.LogWarning,
}

// logFor writes a module's line. m may be nil.
func logFor(m *Module, levelName string, text []byte) {
	level, known := logLevels[strings.ToLower(levelName)]
	if !known {
		level = session.LogVerbose
	}
	name := "module"
	if m != nil && m.name != "" {
		name = m.name
	}
	// Matched by Valkey's tests and by modules' own: the module's name in angle brackets, then its text.
	log(level, fmt.Sprintf("<%s> %s", name, text[:min(len(text), logBytesMax)]))
}

func forCLog(ctx *Context, level string, text []byte) {
	if ctx == nil {
		logFor(nil, level, text)
		return
	}
	logFor(ctx.module, level, text)
}

// crashCode is the exit code after a module's failure, as after a panic.
const crashCode = 2

func forCOutOfMemory(bytes uint64) {
	log(session.LogWarning, "The system has refused a module memory, so the server ends", session.LogInt("bytes", bytes))
	os.Exit(crashCode)
}

// api_Assert is the API's _Assert.
func api_Assert(condition, file string, line int) {
	// Matched by Valkey's tests: "ASSERTION FAILED".
	log(session.LogWarning, "ASSERTION FAILED in a module", session.LogText("file", file), session.LogInt("line", line),
		session.LogText("condition", condition))
	os.Exit(crashCode)
}

func apiMilliseconds() int64 { return clock.WallNow().Ms() }

func apiMicroseconds() int64 { return clock.Read().WallUs() }

func apiCachedMicroseconds() int64 { return host.engine.Front.Clocks().WallUs() }

var processStart = time.Now()

// monotonicNs is a monotonic clock for any thread. The engine's clock needs the lock.
func monotonicNs() int64 { return int64(time.Since(processStart)) }

func apiMonotonicMicroseconds() uint64 { return uint64(monotonicNs() / 1000) }

func apiGetRandomBytes(to []byte) { _, _ = rand.Read(to) } // rand.Read never fails.

func apiGetRandomHexChars(to []byte) {
	random := make([]byte, (len(to)+1)/2)
	apiGetRandomBytes(random)
	copy(to, hex.EncodeToString(random))
}

func apiLatencyAddSample(event string, ms int64) {
	host.engine.Metrics.LatencyEvent(event, time.Duration(ms)*time.Millisecond)
}

// apiGetServerVersion returns a byte each for the major, minor and patch number.
func apiGetServerVersion() int {
	var major, minor, patch int
	// The version always has this form.
	_, _ = fmt.Sscanf(host.engine.Front.Host.Facts().Version, "%d.%d.%d", &major, &minor, &patch)
	return major<<16 | minor<<8 | patch
}

// apiFork fails: a child of a Go process cannot call back into it.
func apiFork(callback, unsafe.Pointer) (int, error) {
	log(session.LogWarning, "A module calls Fork, which this server lacks: the call fails")
	return -1, syscall.ENOSYS
}

func apiKillForkChild(int) error { return errFailed }
