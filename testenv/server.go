package testenv

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

const (
	startTries  = 3         // A start is retried because another process may take the free port first.
	loadingWord = "LOADING" // the code of the reply while the data set is being loaded
)

// Server is a server or sentinel on a port of 127.0.0.1. It ends with its test.
type Server struct {
	*Process
	// Addr is host:port.
	Addr string
	// Dir is the server's temporary working folder.
	Dir string

	path string
	args []string

	// loadingToo makes a LOADING reply count as a successful start.
	loadingToo bool
}

// Start runs this repository's server with extra arguments (--name value ...) and returns when it answers PING.
func Start(t testing.TB, args ...string) *Server {
	t.Helper()
	return Ours.Start(t, args...)
}

// StartValkey is like Start for a real Valkey. If none is installed, it skips the test with a message.
func StartValkey(t testing.TB, args ...string) *Server {
	t.Helper()
	return Valkey.Start(t, args...)
}

// Run starts the server binary at path in the folder dir. The caller must end it with Kill, or tie it to a test with
// Watch.
func Run(path, dir string, args ...string) (*Server, error) {
	s := newServer(path, dir, args)
	return s, s.run()
}

func newServer(path, dir string, args []string) *Server {
	process := &Process{Name: filepath.Base(path), LogFile: filepath.Join(dir, "server.log")}
	return &Server{Process: process, Dir: dir, path: path, args: args}
}

// Launch starts the process, or restarts it after Stop or Kill, in the same folder and on a newly reserved port. It
// waits until the server answers.
func (s *Server) Launch(t testing.TB) {
	t.Helper()
	if err := s.run(); err != nil {
		t.Fatal(err)
	}
}

// LaunchLoading is like Launch, but does not wait for the server's data to be loaded.
func (s *Server) LaunchLoading(t testing.TB) {
	t.Helper()
	s.loadingToo = true
	defer func() { s.loadingToo = false }()
	s.Launch(t)
}

func (s *Server) run() error {
	for try := 1; ; try++ {
		port, err := FreePort()
		if err != nil {
			return fmt.Errorf("testenv: %w", err)
		}
		s.Addr = net.JoinHostPort("127.0.0.1", port)
		err = s.launch(port)
		if err == nil {
			return nil
		}
		s.Kill()
		if try == startTries {
			return fmt.Errorf("testenv: start %s: %w\n%s", s.path, err, s.LogTail())
		}
	}
}

func (s *Server) launch(port string) error {
	args, more := []string{"--port", port, "--bind", "127.0.0.1", "--dir", s.Dir, "--save", ""}, s.args
	if len(more) > 0 && !strings.HasPrefix(more[0], "-") { // a configuration file comes first
		args, more = append(more[:1:1], args...), more[1:]
	}
	if err := s.Start(exec.Command(s.path, append(args, more...)...)); err != nil {
		return err
	}
	running, cancel := context.WithCancel(context.Background())
	defer cancel()
	return Poll(running, Patience, func() error {
		if !s.Running() {
			cancel()
			return fmt.Errorf("ended with %v before it answered", s.State())
		}
		return s.ping()
	})
}

// ping succeeds once the server has loaded its data and answers. An authentication error counts as an answer.
func (s *Server) ping() error {
	c, err := Dial(s.Addr)
	if err != nil {
		return err
	}
	defer c.Close()
	reply, err := c.Call("PING")
	if err == nil && !s.loadingToo && strings.HasPrefix(fmt.Sprint(reply), loadingWord) {
		return errors.New("it is still loading")
	}
	return err
}

// Client connects to the server; the connection ends with the test.
func (s *Server) Client(t testing.TB) *Client {
	t.Helper()
	return Connect(t, s.Addr)
}

// Connect is like Dial for a test: a connection error fails the test, and the connection is closed when the test ends.
func Connect(t testing.TB, addr string) *Client {
	t.Helper()
	c, err := Dial(addr)
	if err != nil {
		t.Fatalf("testenv: %v", err)
	}
	c.t = t
	t.Cleanup(c.Close)
	return c
}
