package citest

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"
)

// clone is a folder with the scripts of CI, and stubs that come first on their PATH.
type clone struct {
	t   *testing.T
	dir string
}

func newClone(t *testing.T) clone {
	c := clone{t, t.TempDir()}
	if err := os.CopyFS(filepath.Join(c.dir, ".ci"), os.DirFS("../../.ci")); err != nil {
		t.Fatal(err)
	}
	c.write("README.md", "make test\n")
	c.write("dist/version", "#!/bin/sh\necho abcd\n")
	for _, name := range []string{"apt-cache", "apt-get", "docker", "go"} {
		c.stub(name, "")
	}
	c.stub("chrt", `shift 2; exec "$@"`)
	c.stub("id", "echo 0")
	c.stub("make", `echo "made $* beside [$VALKEY]"; [ "$1" != "$BROKEN" ]`)
	// Importing the real modules would take most of a test's time.
	c.write("stubs/redis.py", "")
	c.write("stubs/celery.py", "")
	return c
}

func (c clone) write(name, text string) {
	c.t.Helper()
	path := filepath.Join(c.dir, name)
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		c.t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o755); err != nil {
		c.t.Fatal(err)
	}
}

func (c clone) stub(name, script string) { c.write("stubs/"+name, "#!/bin/sh\n"+script+"\n") }

// run runs a shell command that must end with the given status. It inherits no variable of a surrounding CI run.
func (c clone) run(status int, command string) output {
	c.t.Helper()
	stubs := filepath.Join(c.dir, "stubs")
	cmd := exec.CommandContext(c.t.Context(), "bash", "-ec", command)
	cmd.Dir = c.dir
	cmd.Env = []string{"PATH=" + stubs + ":" + os.Getenv("PATH"), "PYTHONPATH=" + stubs, "HOME=" + c.dir}
	out, err := cmd.CombinedOutput()
	if cmd.ProcessState.ExitCode() != status {
		c.t.Fatalf("%s: want the status %d, got %v:\n%s", command, status, err, out)
	}
	return output{c.t, string(out)}
}

// output is what a command has printed. Its methods take regular expressions for the beginning of a line.
type output struct {
	t    *testing.T
	text string
}

func (o output) match(pattern string) []string {
	return regexp.MustCompile("(?m)^" + pattern).FindStringSubmatch(o.text)
}

func (o output) has(patterns ...string) output {
	o.t.Helper()
	for _, pattern := range patterns {
		if o.match(pattern) == nil {
			o.t.Fatalf("no line matches %q:\n%s", pattern, o.text)
		}
	}
	return o
}

func (o output) lacks(patterns ...string) {
	o.t.Helper()
	for _, pattern := range patterns {
		if o.match(pattern) != nil {
			o.t.Fatalf("a line matches %q:\n%s", pattern, o.text)
		}
	}
}
