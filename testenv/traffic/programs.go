package traffic

import (
	"bufio"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"valkey/testenv"
)

// python is Debian's, which has Debian's libraries.
const python = "/usr/bin/python3"

// Target is what the clients in other languages connect to.
type Target struct {
	// URL has the login and the database. Its host is the server or, with Sentinels, the primary's name.
	URL string
	// Sentinels is only for Python.
	Sentinels []string
	// CAFile is the authority that the client trusts, for a URL with the scheme rediss.
	CAFile string
	// Timeout is the time after which the library repeats a command. With 0 it has its default.
	Timeout time.Duration
}

// HasPython reports whether redis-py and Celery are installed.
func HasPython() bool { return exec.Command(python, "-c", "import celery, redis").Run() == nil }

// HasRQ reports whether RQ is installed.
func HasRQ() bool { return exec.Command(python, "-c", "import rq").Run() == nil }

// Python runs a client until the test ends. Its kind is "counter", "queue" or "channel" on redis-py, "celery" or "rq".
func (a *Application) Python(t testing.TB, kind string, to Target) {
	t.Helper()
	a.spawn(t, "Python "+kind, to, exec.Command(python, "application.py", kind))
}

// Sidekiq runs jobs until the test ends.
func (a *Application) Sidekiq(t testing.TB, to Target) {
	t.Helper()
	a.spawn(t, "Sidekiq", to, exec.Command("sidekiq", "--require", "./application.rb"))
}

// spawn starts a program of testdata, which writes the reports of [Account.Note] to its descriptor 3.
func (a *Application) spawn(t testing.TB, name string, to Target, cmd *exec.Cmd) {
	t.Helper()
	root, err := testenv.ModuleRoot()
	if err != nil {
		t.Fatal(err)
	}
	reports, childEnd, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer childEnd.Close()
	cmd.Dir = filepath.Join(root, "testenv/traffic/testdata")
	cmd.Env = append(os.Environ(), "REDIS_URL="+to.URL, "SENTINELS="+strings.Join(to.Sentinels, " "),
		fmt.Sprint("PACE_SECONDS=", a.Pace.Seconds()), fmt.Sprint("TIMEOUT_SECONDS=", to.Timeout.Seconds()))
	if to.CAFile != "" {
		cmd.Env = append(cmd.Env, "SSL_CERT_FILE="+to.CAFile) // OpenSSL reads it, in Python and in Ruby.
	}
	cmd.ExtraFiles = []*os.File{childEnd}
	testenv.Spawn(t, cmd)
	account := a.Open(name)
	go func() { // It ends with the program.
		defer reports.Close()
		for lines := bufio.NewScanner(reports); lines.Scan(); {
			account.Note(lines.Text())
		}
		account.Failed("the program has ended")
	}()
}
