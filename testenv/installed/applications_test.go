//go:build dist

package installed

import (
	"bufio"
	"errors"
	"fmt"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"valkey/testenv"
)

const (
	// callPace and jobPace are the rests between two calls. They leave most of two cores to the fleet.
	callPace = 10 * time.Millisecond
	jobPace  = 50 * time.Millisecond
	// arrivalMax is how long an item may stay away, after later ones have arrived, before it counts as lost.
	arrivalMax = 10 * time.Second
	// python is Debian's, which has Debian's libraries.
	python = "/usr/bin/python3"
)

// applications use one front port through go-redis, redis-py, Sidekiq and Celery.
type applications struct {
	t                 *testing.T
	address, password string
	// timeout is the time after which the libraries repeat a command. With 0 they have their defaults.
	timeout  time.Duration
	accounts []*account
}

func needLibraries(t *testing.T) {
	t.Helper()
	needPrograms(t, "sidekiq")
	if exec.Command(python, "-c", "import celery, redis").Run() != nil {
		t.Skip("SKIPPED: python3-celery or python3-redis is not installed")
	}
}

// startApplications returns once all are served. They run until the test ends.
func startApplications(t *testing.T, address, password string, timeout time.Duration) *applications {
	t.Helper()
	a := &applications{t: t, address: address, password: password, timeout: timeout}
	a.startGo()
	a.spawn("redis-py counter", callPace, python, "testdata/application.py", "counter")
	a.spawn("redis-py queue", callPace, python, "testdata/application.py", "queue")
	a.spawn("Celery", jobPace, python, "testdata/application.py", "celery")
	a.spawn("Sidekiq", jobPace, "sidekiq", "--require", "./testdata/application.rb")
	a.check("the start")
	return a
}

func (a *applications) open(name string) *account {
	opened := newAccount(name)
	a.accounts = append(a.accounts, opened)
	return opened
}

// spawn starts a program that writes the reports of [account.note] to its descriptor 3.
func (a *applications) spawn(name string, pace time.Duration, program string, args ...string) {
	reports, childEnd, err := os.Pipe()
	if err != nil {
		a.t.Fatal(err)
	}
	defer childEnd.Close()
	log, err := os.Create(filepath.Join(a.t.ArtifactDir(), name+".log"))
	if err != nil {
		a.t.Fatal(err)
	}
	defer log.Close()
	server := url.URL{Scheme: "redis", User: url.UserPassword("", a.password), Host: a.address}
	cmd := exec.Command(program, args...)
	cmd.Env = append(os.Environ(), "REDIS_URL="+server.String(), fmt.Sprint("PACE_SECONDS=", pace.Seconds()),
		fmt.Sprint("TIMEOUT_SECONDS=", a.timeout.Seconds()))
	cmd.Stdout, cmd.Stderr = log, log
	cmd.ExtraFiles = []*os.File{childEnd}
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if err := cmd.Start(); err != nil {
		a.t.Fatal(err)
	}
	a.t.Cleanup(func() {
		_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) // The group, with Celery's workers, may have ended already.
		_ = cmd.Wait()                                      // It reports that signal.
	})
	account := a.open(name)
	go func() { // It ends with the program.
		defer reports.Close()
		for lines := bufio.NewScanner(reports); lines.Scan(); {
			account.note(lines.Text())
		}
		account.note("failed the program has ended")
	}()
}

func (a *applications) startGo() {
	ctx := a.t.Context()
	client := redis.NewClient(&redis.Options{Addr: a.address, Password: a.password, ReadTimeout: a.timeout})
	counter, queue := a.open("go-redis counter"), a.open("go-redis queue")
	a.repeat(counter, callPace, func(call int) (string, error) {
		counter.note(fmt.Sprint("began ", call))
		value, err := client.Incr(ctx, "go-redis:counter").Result()
		return fmt.Sprint("counted ", value), err
	})
	a.repeat(queue, callPace, func(call int) (string, error) {
		queue.note(fmt.Sprint("began ", call))
		return fmt.Sprint("sent ", call), client.RPush(ctx, "go-redis:queue", call).Err()
	})
	a.repeat(queue, 0, func(int) (string, error) {
		popped, err := client.BLPop(ctx, 0, "go-redis:queue").Result()
		if err != nil {
			return "", errors.Join(err, testenv.Pause(ctx, callPace))
		}
		return "received " + popped[1], nil
	})
	a.t.Cleanup(func() { _ = client.Close() }) // Closing only serves to end the BLPOP.
}

// repeat takes a step again and again until the test ends, and notes its report or its error.
func (a *applications) repeat(account *account, pace time.Duration, step func(call int) (report string, err error)) {
	var running sync.WaitGroup
	running.Go(func() {
		for call := 1; testenv.Pause(a.t.Context(), pace) == nil; call++ {
			report, err := step(call)
			if err != nil {
				report = "failed " + err.Error()
			}
			account.note(report)
		}
	})
	a.t.Cleanup(running.Wait)
}

// awaitService waits until every application has completed a call that began after a moment.
func (a *applications) awaitService(since time.Time, limit time.Duration) error {
	return testenv.PollEvery(a.t.Context(), limit, callPace, func() error {
		for _, account := range a.accounts {
			if !account.isServedSince(since) {
				return fmt.Errorf("%s is not served", account.name)
			}
		}
		return nil
	})
}

// check returns the outcome since the last check, and the application with the longest pause. Any error, loss or double
// fails the test.
func (a *applications) check(after string) (total outcome, slowest string) {
	a.t.Helper()
	end := time.Now()
	outage := a.awaitService(end, testenv.Patience)
	for _, account := range a.accounts {
		allArrived := testenv.Until(func() bool { return len(account.missing(end)) == 0 })
		_ = testenv.Poll(a.t.Context(), arrivalMax, allArrived) // What is still missing counts as lost.
		o, lastError := account.endPeriod(end)
		if o.lost > 0 || o.doubled > 0 {
			testenv.Lost(a.t, "after %s, %s has %d lost and %d doubled", after, account.name, o.lost, o.doubled)
		}
		if o.errors > 0 {
			a.t.Errorf("after %s, %s has %d errors, the last: %s", after, account.name, o.errors, lastError)
		}
		if o.pause > total.pause {
			slowest = account.name
		}
		total.add(o)
	}
	if outage != nil {
		a.t.Fatalf("after %s, %v", after, outage)
	}
	return total, slowest
}
