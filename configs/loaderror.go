package configs

import (
	"errors"
	"fmt"
	"strings"
	"syscall"
)

// SourceLine is where a line was read.
type SourceLine struct {
	// File is empty for the command line and standard input.
	File string
	// Line counts from 1. The command line is numbered as if it followed the file.
	Line int
	Text string
}

// String names the line without quoting it: it may hold a password.
func (p SourceLine) String() string {
	if p.File == "" {
		return "the command line or standard input"
	}
	return fmt.Sprintf("line %d of %s", p.Line, p.File)
}

// Refuse makes the error that stops the start because of this line.
func (p SourceLine) Refuse(reason string) *LoadError {
	return &LoadError{SourceLine: p, Reason: reason, Hint: hint(p.Text)}
}

// LoadError is why the server cannot start with this configuration. Line is 0 if no single line is to blame.
type LoadError struct {
	SourceLine
	Reason string // Valkey's text, where it has one
	Hint   string // the likely cause and the remedy; may be empty

	// Partial is what Load could read. It is good only for finding the log.
	Partial *Config
}

func (e *LoadError) Error() string {
	text := e.Reason
	if e.Line > 0 {
		text = e.SourceLine.String() + ": " + text
	}
	if e.Hint != "" {
		text = strings.TrimSuffix(text, ".") + ". " + e.Hint
	}
	return text
}

// Report is what the program prints before it gives up: Valkey's form, with the file added.
func (e *LoadError) Report(version string) string {
	var b strings.Builder
	fmt.Fprintf(&b, "\n*** FATAL CONFIG FILE ERROR (Version %s) ***\n", version)
	if e.Line > 0 {
		fmt.Fprintf(&b, "Reading the configuration file, at line %d", e.Line)
		if e.File != "" {
			fmt.Fprintf(&b, " of %s", e.File)
		}
		fmt.Fprintf(&b, "\n>>> '%s'\n", e.Text)
	}
	fmt.Fprintf(&b, "%s\n", e.Reason)
	if e.Hint != "" {
		fmt.Fprintf(&b, "%s\n", e.Hint)
	}
	return b.String()
}

// Strerror formats err as Valkey does: for an operating system error, only the system's text, capitalized.
func Strerror(err error) string {
	errno, ok := errors.AsType[syscall.Errno](err)
	if !ok {
		return err.Error()
	}
	text := errno.Error()
	return strings.ToUpper(text[:1]) + text[1:]
}
