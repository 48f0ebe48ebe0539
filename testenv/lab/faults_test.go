package lab

import (
	"context"
	"errors"
	"io"
	"net"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"testing"
	"time"

	"valkey/testenv"
)

// A fault that does nothing would let every scenario pass, so these tests show that the faults bite.

// silence is how long a test waits for something that must not happen.
const silence = 200 * time.Millisecond

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// connectedPair returns two hosts, and their ends of a connection.
func connectedPair(t *testing.T) (hosts []*Host, near, far net.Conn) {
	t.Helper()
	bridge, err := OpenBridge(t.TempDir())
	if errors.Is(err, ErrUnavailable) {
		t.Skip(err)
	}
	must(t, err)
	t.Cleanup(func() { must(t, bridge.Close()) })
	a, err1 := bridge.AddHost("a")
	b, err2 := bridge.AddHost("b")
	must(t, errors.Join(err1, err2))
	var listener net.Listener
	must(t, within(b.namespace.Load(), func() error {
		listener, err = net.Listen("tcp", b.IP.String()+":0")
		return err
	}))
	defer listener.Close()
	near, err = a.Dialer()(t.Context(), "tcp", listener.Addr().String())
	must(t, err)
	far, err = listener.Accept()
	must(t, err)
	t.Cleanup(func() { must(t, errors.Join(near.Close(), far.Close())) })
	return []*Host{a, b}, near, far
}

func TestFiltersHoldDataUntilHealed(t *testing.T) {
	for name, strike := range map[string]func(from, to []*Host) error{
		"drop":      Drop,
		"large":     DropLarge,
		"partition": func(from, to []*Host) error { return Partition(to, slices.Concat(from, to)) },
		"share":     func(from, to []*Host) error { return DropShare(from, to, 99) },
		"unplug":    func(_, to []*Host) error { return to[0].Unplug() },
		"flows": func(from, to []*Host) error {
			flows, err := from[0].Connections()
			return errors.Join(err, to[0].DropFlows(Reversed(flows)))
		},
	} {
		t.Run(name, func(t *testing.T) {
			hosts, near, far := connectedPair(t)
			send := func(bytes int) {
				_, err := near.Write(make([]byte, bytes))
				must(t, err)
			}
			receive := func(bytes int, limit time.Duration) int {
				must(t, far.SetReadDeadline(time.Now().Add(limit)))
				n, _ := io.ReadFull(far, make([]byte, bytes))
				return n
			}
			must(t, strike(hosts[:1], hosts[1:]))
			if name == "large" {
				send(100)
				if receive(100, testenv.Patience) != 100 {
					t.Fatal("a small packet is dropped")
				}
			}
			const bytes = 10_000
			send(bytes)
			held := bytes - receive(bytes, silence)
			must(t, Heal(hosts...))
			if late := receive(held, testenv.Patience); held == 0 || late != held {
				t.Errorf("%d bytes were held, and %d came afterwards", held, late)
			}
		})
	}
}

func TestDiskFaultsReachAWriter(t *testing.T) {
	if err := TryDisks(t.TempDir()); err != nil {
		t.Skip("no disks: ", err)
	}
	d := DiskAt(filepath.Join(t.TempDir(), "disk"))
	must(t, d.Format(16<<20))
	defer func() { must(t, d.Unmount()) }()
	write := func(name string) error { return os.WriteFile(filepath.Join(d.Dir, name), make([]byte, 64<<10), 0o600) }

	must(t, d.Fill())
	if err := write("full"); !errors.Is(err, syscall.ENOSPC) {
		t.Errorf("a full disk gives %v", err)
	}
	must(t, errors.Join(d.Free(), d.Sync(), write("freed"), d.Fail()))
	if err := write("failing"); !errors.Is(err, syscall.EIO) {
		t.Errorf("a failing disk gives %v", err)
	}
	must(t, d.Remount())

	thaw, err := d.Hang()
	must(t, err)
	written := make(chan error, 1)
	go func() { written <- write("hung") }() // It ends with the thaw.
	_ = testenv.Pause(context.Background(), silence)
	if len(written) > 0 {
		t.Error("a hung disk takes a write")
	}
	must(t, errors.Join(thaw(), <-written))
}
