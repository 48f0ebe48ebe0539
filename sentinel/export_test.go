package sentinel

import (
	"testing"
	"time"

	"valkey/frontend/netloop"
	"valkey/frontend/session"
	"valkey/internal/vfs"
	"valkey/quorum"
	"valkey/sentinel/admission"
)

// Exported for the tests outside of the package.
const (
	FormingMax       = admission.FormingMax
	ErrNoQuorum      = string(errNoQuorum)
	ErrSave          = string(errSave)
	ErrConfigUsage   = string(errConfigUsage)
	ErrScriptsDenied = string(errScriptsDenied)
)

var NewTable = newTable

// MyID is the sentinel's id.
func (s *Sentinel) MyID() string {
	s.enter()
	defer s.leave()
	return s.config.Sentinel.MyID
}

// Templated reports whether the sentinel found at startup that its configuration file had lost its saved state, as when
// a deployment tool regenerates the file from a template.
func (s *Sentinel) Templated() bool {
	s.enter()
	defer s.leave()
	return s.templated
}

// Apply applies an entry at the next index, as the log does.
func (s *Sentinel) Apply(data []byte) {
	s.enter()
	next := s.ledger.Index() + 1
	s.leave()
	machine{s}.Apply(quorum.Entry{Index: next, At: time.Now(), By: "other", Data: data})
}

// AskAddress runs the query for a primary's address, and returns the allocations per run and the reply.
func (s *Sentinel) AskAddress(name string) (allocations float64, reply string) {
	s.enter()
	defer s.leave()
	cl := &session.Client{}
	s.front.LogInDefault(cl)
	cl.W.Proto = 2
	cmd := &netloop.Command{Args: [][]byte{[]byte("SENTINEL"), []byte("GET-MASTER-ADDR-BY-NAME"), []byte(name)}, Size: 50}
	e, known := s.table.Lookup(cmd.Args)
	allocations = testing.AllocsPerRun(100, func() {
		cl.W.Buf = cl.W.Buf[:0]
		s.execute(cl, e, known, s.admitter.Admit(s.now(), cl, s.admitter.kind(cl, e, cmd.Args)), cmd)
	})
	return allocations, string(cl.W.Buf)
}

// SetFS replaces the file system, before Serve.
func (s *Sentinel) SetFS(fsys vfs.FS) { s.fs = fsys }
