package reload

import (
	"errors"
	"net"
	"os"
	"strings"
	"testing"

	"golang.org/x/sys/unix"
)

// boundSocket returns a socket that does not listen yet, and so looks stale.
func boundSocket(t *testing.T, path string) int {
	t.Helper()
	fd, err := unix.Socket(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	if err = errors.Join(err, unix.Bind(fd, &unix.SockaddrUnix{Name: path})); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { unix.Close(fd) })
	return fd
}

func TestOnlyAStaleSocketIsReplaced(t *testing.T) {
	t.Chdir(t.TempDir())
	boundSocket(t, "stale")
	err := errors.Join(os.WriteFile("file", nil, 0o600), os.Mkdir("folder", 0o700), os.Symlink("stale", "link"),
		unix.Listen(boundSocket(t, "live"), 8), unix.Listen(boundSocket(t, "full"), 0))
	queued, dialErr := net.Dial("unix", "full")
	if err != nil || dialErr != nil {
		t.Fatal(err, dialErr)
	}
	defer queued.Close()
	longest := strings.Repeat("x", pathBytesMax)
	for path, want := range map[string]string{
		"file": "no socket", "folder": "no socket", "link": "no socket", "live": "already in use", "full": "already in use",
		"@abstract": "name a file", "missing/s": "no such file", longest + "x": "107 bytes",
	} {
		before := socketFileName(path)
		_, err := createSocket(path, 0o600)
		if err == nil || !strings.Contains(err.Error(), want) || socketFileName(path) != before {
			t.Errorf("%s is replaced, or the error is wrong: %v", path, err)
		}
	}
	for _, path := range []string{"stale", longest} {
		l, err := createSocket(path, 0o600)
		if err != nil {
			t.Fatal(err)
		}
		l.Close()
	}
}

func TestSocketFollowsTheUmaskAndSparesItsReplacement(t *testing.T) {
	t.Chdir(t.TempDir())
	defer unix.Umask(unix.Umask(0o027))
	p := &Process{listening: sockets{}}
	defer p.listening.close()
	l, err := p.ListenUnix("s", 0)
	if err != nil {
		t.Fatal(err)
	}
	l.Close()
	if info, err := os.Stat("s"); err != nil || info.Mode().Perm() != 0o750 {
		t.Fatalf("the socket has %v, %v", info, err)
	}
	if err := os.Remove("s"); err != nil {
		t.Fatal(err)
	}
	boundSocket(t, "s")
	p.listening.removeFiles(nil)
	if _, err := os.Stat("s"); err != nil {
		t.Errorf("the socket of another is gone: %v", err)
	}
}
