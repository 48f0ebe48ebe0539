package reload

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"go.uber.org/goleak"
)

// TestMain also acts as the child process of a reload, which is ready at once and exits when its channel closes.
func TestMain(m *testing.M) {
	if os.Getenv(childVariable) == "" {
		goleak.VerifyTestMain(m)
	}
	p, err := Begin()
	if err == nil {
		err = p.parent.sendSockets(p.inherited)
	}
	for err == nil {
		_, _, err = p.parent.nextOrder()
	}
}

// recorder returns a fake worker that only appends the orders it gets to orders.
func recorder(orders *[]order) *worker {
	return &worker{give: func(o order) { *orders = append(*orders, o) }, renew: func(Settings) {}}
}

func newParent(t *testing.T, program string, patience time.Duration, current *worker) *parent {
	t.Helper()
	p := &Process{listening: sockets{}, program: program, patience: patience}
	l, err := p.Listen("tcp4", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	l.Close()
	t.Cleanup(func() { p.listening.close() })
	return &parent{Process: p, log: zerolog.Nop(), current: current, options: Options{PasswordVariable: "AUTH"}}
}

func TestHungSuccessorChangesNothing(t *testing.T) {
	var orders []order
	hang := Settings{Args: []string{"3600"}}
	s := newParent(t, "/bin/sleep", 20*time.Millisecond, recorder(&orders))
	if err := s.reload(t.Context(), t.Context(), hang); err == nil || !strings.Contains(err.Error(), "within 20ms") {
		t.Errorf("the reload ends with %v", err)
	}
	stopping, stop := context.WithCancel(t.Context())
	stop()
	s.patience = time.Hour
	if err := s.reload(t.Context(), stopping, hang); !errors.Is(err, errStopping) {
		t.Errorf("during a stop the reload ends with %v", err)
	}
	if len(orders) > 0 || len(s.listening) != 1 {
		t.Errorf("the current worker has got %q, and %v are left", orders, s.listening)
	}
}

func TestWhichFormerWorkersDrain(t *testing.T) {
	for name, c := range map[string]struct {
		env               []string
		retired, draining int
	}{
		"at the limit":     {[]string{"MAINPID=1"}, retiredMax - 1, 0},
		"beyond the limit": {nil, retiredMax, 1},
		"another password": {[]string{"AUTH=new"}, 2, 0},
	} {
		orders := make([][]order, c.retired+1)
		s := newParent(t, programPath(), time.Minute, recorder(&orders[c.retired]))
		for i := range c.retired {
			s.retired = append(s.retired, recorder(&orders[i]))
		}
		if err := s.reload(t.Context(), t.Context(), Settings{Env: c.env}); err != nil {
			t.Fatal(err)
		}
		s.current.kill()
		<-s.current.ended
		for i, got := range orders {
			if slices.Contains(got, drain) != (i < c.draining) {
				t.Errorf("%s: worker %d has got %q", name, i, got)
			}
		}
	}
}

func TestRequestsArriveWholeOrNotAtAll(t *testing.T) {
	path := filepath.Join(t.TempDir(), "s")
	requests, closeSocket, err := takeRequests(path)
	if err != nil {
		t.Fatal(err)
	}
	defer closeSocket()
	if info, err := os.Stat(path); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("the socket has %v, %v", info, err)
	}
	if _, _, err := takeRequests(path); err == nil {
		t.Error("a second front port has taken the socket")
	}
	for _, bad := range []Settings{{Env: []string{"A=b"}}, {Args: []string{strings.Repeat("x", requestBytesMax)}}} {
		if err := Ask(path, bad); err == nil || !strings.Contains(err.Error(), "unreadable") {
			t.Errorf("a bad request gets %v", err)
		}
	}
	sent := Settings{Args: []string{"front", "--sentinel-user", ""}, Env: []string{"AUTH=\xff\n \""}}
	outcome := make(chan error)
	go func() { outcome <- Ask(path, sent) }()
	r := <-requests
	r.answer(errStopping)
	if err := <-outcome; !reflect.DeepEqual(r.settings, sent) || err == nil || err.Error() != errStopping.Error() {
		t.Errorf("%q has arrived, and the answer is %v", r.settings, err)
	}
}

func TestNewSettingsDrainAChildThatCannotReadThem(t *testing.T) {
	near, far, err := newChannel()
	if err != nil {
		t.Fatal(err)
	}
	defer near.Close()
	defer far.Close()
	for _, c := range []struct{ argBytes, readBytes int }{{1, 1}, {messageBytesMax, messageBytesMax}} {
		near.renew(Settings{Args: []string{strings.Repeat("x", c.argBytes)}})
		got := make([]byte, c.readBytes)
		if n, err := far.Read(got); n != 1 || order(got[0]) != drain {
			t.Errorf("%+v: the child reads %.9q, %v", c, got[:n], err)
		}
	}
}
