// Package report is a long job's dialogue with the operator: its messages, its progress and its questions.
package report

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"sync/atomic"
	"time"
)

// ErrInterrupted is the error of a job that the operator has interrupted.
var ErrInterrupted = errors.New("interrupted")

const progressEvery = 2 * time.Second

// Console prints a job's messages, and asks its questions.
type Console struct {
	In        io.Reader
	Out, Errs io.Writer
	// Terminal is set if In is a terminal, so that questions can be asked.
	Terminal bool
	// Yes answers every question.
	Yes bool
	// Checks says what the job has verified, and Caveats what it could not. Both are printed with its plan.
	Checks, Caveats []string

	// toldAt is when the last line was printed, for throttling progress messages.
	toldAt  time.Time
	metered *atomic.Int64
}

// NewConsole returns a console that prints to out.
func NewConsole(out io.Writer) *Console {
	return &Console{Out: out, toldAt: time.Now(), metered: new(atomic.Int64)}
}

// Quiet returns a console for another goroutine. It prints nothing, but its meters count towards c.Metered.
func (c *Console) Quiet() *Console { return &Console{Out: io.Discard, metered: c.metered} }

// Say prints a line.
func (c *Console) Say(format string, args ...any) {
	fmt.Fprintf(c.Out, format+"\n", args...)
	c.toldAt = time.Now()
}

// Progress prints a line, unless another was printed within progressEvery.
func (c *Console) Progress(format string, args ...any) {
	if time.Since(c.toldAt) >= progressEvery {
		c.Say("      "+format, args...)
	}
}

// Caveat adds to c.Caveats.
func (c *Console) Caveat(format string, args ...any) {
	c.Caveats = append(c.Caveats, fmt.Sprintf(format, args...))
}

// Checked adds to c.Checks.
func (c *Console) Checked(format string, args ...any) {
	c.Checks = append(c.Checks, fmt.Sprintf(format, args...))
}

// Confirm asks question, unless it is empty, and fails unless the answer is yes.
func (c *Console) Confirm(ctx context.Context, question string) error {
	switch {
	case question == "" || c.Yes:
		return nil
	case !c.Terminal:
		return errors.New("there is no terminal to ask on: add --yes")
	}
	fmt.Fprintf(c.Errs, "%s Type yes: ", question)
	answer := make(chan string, 1)
	go func() { // The goroutine ends with the input line, or with the program.
		line, _ := bufio.NewReader(c.In).ReadString('\n') // A read error leaves no "yes", and so refuses.
		answer <- line
	}()
	select {
	case <-ctx.Done():
		return ErrInterrupted
	case line := <-answer:
		if !strings.EqualFold(strings.TrimSpace(line), "yes") {
			return errors.New("the answer was not yes")
		}
		return nil
	}
}

// Meter returns a reader that prints its progress, as verb and a size. It fails with ErrInterrupted once ctx ends.
func (c *Console) Meter(ctx context.Context, from io.Reader, verb string) io.Reader {
	return &meter{console: c, ctx: ctx, from: from, verb: verb}
}

// Metered returns the bytes that all meters have read, as a sign of progress.
func (c *Console) Metered() int64 { return c.metered.Load() }

type meter struct {
	console *Console
	ctx     context.Context
	from    io.Reader
	verb    string
	bytes   int64
}

func (m *meter) Read(b []byte) (int, error) {
	if m.ctx.Err() != nil {
		return 0, ErrInterrupted
	}
	n, err := m.from.Read(b)
	m.bytes += int64(n)
	m.console.metered.Add(int64(n))
	m.console.Progress("%s %s", m.verb, Size(m.bytes))
	return n, err
}
