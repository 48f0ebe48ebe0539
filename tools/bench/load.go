package main

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"os"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"valkey/testenv"
)

const (
	keyDigits  = 12 // Digits in a key such as key:000000000001, which has 16 bytes.
	keysMax    = 1e12
	silenceMax = 10 * time.Second // A run fails after this long without any reply.
	readBytes  = 64 << 10
	seed       = 1
	fillBatch  = 100 // commands in one write while filling
)

// load describes one benchmark run, in which each connection keeps one batch of pipelined commands in flight.
type load struct {
	addr string
	// user is the ACL user to log in as, without a password; empty means the default user.
	user     string
	command  command
	clients  int
	pipeline int
	keys     int
	// firstKey is the number of the first key.
	firstKey int
	// wait is how many replicas a WAIT after each command asks for; 0 means no WAIT.
	wait int

	// text, if set, supplies the values: each request's last word is the next piece of it.
	text   []byte
	textAt int
}

// batchReply returns the size in bytes of the replies to one batch.
func (l *load) batchReply() int {
	if l.wait > 0 {
		return l.pipeline * (l.command.reply + len(":2\r\n"))
	}
	return l.pipeline * l.command.reply
}

// command is what a load sends again and again.
type command struct {
	// words is the command line, in which anyKey stands for a key that is drawn for each request.
	words []string
	// reply is the size of a reply in bytes. All replies have the same size, since every key exists.
	reply int
}

// anyKey is the placeholder key, whose digits are overwritten for each request.
const anyKey = "key:000000000000"

func get(valueBytes int) command {
	return command{[]string{"GET", anyKey}, len(bulkHeader(valueBytes)) + valueBytes + len("\r\n")}
}

func set(valueBytes int) command {
	return command{[]string{"SET", anyKey, strings.Repeat("x", valueBytes)}, len("+OK\r\n")}
}

// request returns the command in RESP, and the offset of its key's digits, or -1 if it has no key.
func (c command) request() (b []byte, digits int) {
	b = fmt.Appendf(nil, "*%d\r\n", len(c.words))
	for _, word := range c.words {
		b = append(append(append(b, bulkHeader(len(word))...), word...), "\r\n"...)
	}
	at := bytes.Index(b, []byte(anyKey))
	if at < 0 {
		return b, at
	}
	return b, at + len(anyKey) - keyDigits
}

// result holds the measurements of one run.
type result struct {
	requests int
	took     time.Duration
	// latency has the round-trip time of each batch.
	latency []time.Duration
}

// client is one connection of the load generator, with the state of its current batch.
type client struct {
	file *os.File
	// fd is the descriptor of file.
	fd      int
	request []byte
	// digits holds the offset of each key's digits in request.
	digits []int
	// ends holds the offset of each command's end in request.
	ends []int
	// left is how many reply bytes of the current batch are still to come.
	left   int
	sentAt time.Time
}

// newClient connects and prepares a batch whose keys are filled in before each sending.
func newClient(l *load) (*client, error) {
	conn, err := net.Dial("tcp", l.addr)
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	file, err := conn.(*net.TCPConn).File() // A second descriptor of the same socket, outside the runtime's poller.
	if err != nil {
		return nil, err
	}
	c := &client{file: file, fd: int(file.Fd())}
	if l.user != "" {
		if err := c.logIn(l.user); err != nil {
			return nil, err
		}
	}
	request, digits := l.command.request()
	if l.wait > 0 {
		request = testenv.AppendCommand(request, "WAIT", l.wait, 0)
	}
	for range l.pipeline {
		if digits >= 0 {
			c.digits = append(c.digits, len(c.request)+digits)
		}
		c.request = append(c.request, request...)
		c.ends = append(c.ends, len(c.request))
	}
	return c, syscall.SetNonblock(c.fd, true)
}

// logIn authenticates the connection as user, with blocking I/O.
func (c *client) logIn(user string) error {
	if err := syscall.SetNonblock(c.fd, false); err != nil {
		return err
	}
	if _, err := fmt.Fprintf(c.file, "AUTH %s -\r\n", user); err != nil {
		return err
	}
	reply := make([]byte, len("+OK\r\n"))
	if _, err := io.ReadFull(c.file, reply); err != nil || reply[0] != '+' {
		return fmt.Errorf("AUTH %s: %q (%w)", user, reply, err)
	}
	return nil
}

func bulkHeader(n int) string { return "$" + strconv.Itoa(n) + "\r\n" }

func setDigits(b []byte, n int) {
	for i := keyDigits - 1; i >= 0; i-- {
		b[i] = byte('0' + n%10)
		n /= 10
	}
}

// send fills in the batch's keys with numbers from next, and writes the batch.
func (c *client) send(l *load, next func() int) error {
	for _, at := range c.digits {
		setDigits(c.request[at:], next())
	}
	if l.text != nil {
		c.fillValues(l)
	}
	c.left, c.sentAt = l.batchReply(), time.Now()
	for rest := c.request; len(rest) > 0; { // A signal cuts a long write short.
		n, err := syscall.Write(c.fd, rest)
		if err != nil {
			return fmt.Errorf("write a batch of %d bytes: %w", len(c.request), err)
		}
		rest = rest[n:]
	}
	return nil
}

// fillValues gives each command of the batch the next piece of the load's text.
func (c *client) fillValues(l *load) {
	size := len(l.command.words[len(l.command.words)-1])
	for _, end := range c.ends {
		if l.textAt+size > len(l.text) {
			l.textAt = 0
		}
		l.textAt += copy(c.request[end-len("\r\n")-size:], l.text[l.textAt:][:size])
	}
}

// receive reads what has arrived, and reports whether the batch's replies are complete.
func (c *client) receive(l *load, buf []byte) (bool, error) {
	n, err := syscall.Read(c.fd, buf)
	if errors.Is(err, syscall.EAGAIN) || errors.Is(err, syscall.EINTR) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	fresh := c.left == l.batchReply()
	c.left -= n
	if n == 0 || c.left < 0 || fresh && buf[0] == '-' {
		return false, fmt.Errorf("the server answered %q", buf[:min(n, 100)])
	}
	return c.left == 0, nil
}

// run keeps every client busy with random keys for the duration d.
func (l *load) run(d time.Duration) (*result, error) {
	rng := rand.New(rand.NewPCG(seed, uint64(l.pipeline)))
	next := func() int { return l.firstKey + rng.IntN(l.keys) }
	return l.drive(func(elapsed time.Duration, _ int) bool { return elapsed < d }, next)
}

// drive sends batches as long as more returns true, and then waits for the outstanding replies. next supplies key
// numbers.
func (l *load) drive(more func(elapsed time.Duration, sent int) bool, next func() int) (*result, error) {
	ep, err := syscall.EpollCreate1(0)
	if err != nil {
		return nil, err
	}
	defer syscall.Close(ep) //nolint:errcheck // nothing is lost with it
	clients := map[int32]*client{}
	defer func() {
		for _, c := range clients {
			c.file.Close()
		}
	}()
	for range l.clients {
		c, err := newClient(l)
		if err != nil {
			return nil, err
		}
		clients[int32(c.fd)] = c
		ev := syscall.EpollEvent{Events: syscall.EPOLLIN, Fd: int32(c.fd)}
		if err := syscall.EpollCtl(ep, syscall.EPOLL_CTL_ADD, c.fd, &ev); err != nil {
			return nil, err
		}
	}
	res := &result{}
	start := time.Now()
	sent := 0
	busy := 0
	again := func(c *client) error {
		if !more(time.Since(start), sent) {
			return nil
		}
		sent += l.pipeline
		busy++
		return c.send(l, next)
	}
	for _, c := range clients {
		if err := again(c); err != nil {
			return nil, err
		}
	}
	events, buf := make([]syscall.EpollEvent, 256), make([]byte, readBytes)
	for busy > 0 {
		n, err := syscall.EpollWait(ep, events, int(silenceMax.Milliseconds()))
		if errors.Is(err, syscall.EINTR) {
			continue
		}
		if err != nil || n == 0 {
			return nil, fmt.Errorf("no reply within %v (%w)", silenceMax, errors.Join(err))
		}
		for _, ev := range events[:n] {
			c := clients[ev.Fd]
			done, err := c.receive(l, buf)
			if err != nil {
				return nil, err
			}
			if done {
				busy--
				res.latency = append(res.latency, time.Since(c.sentAt))
				res.requests += l.pipeline
				if err := again(c); err != nil {
					return nil, err
				}
			}
		}
	}
	res.took = time.Since(start)
	return res, nil
}

// fill writes every key once, in order.
func fill(addr string, keys, valueBytes int) error {
	l := load{addr: addr, command: set(valueBytes), clients: 4, pipeline: fillBatch, keys: keys}
	n := 0
	_, err := l.drive(func(_ time.Duration, sent int) bool { return sent < keys }, func() int {
		n++
		return (n - 1) % keys
	})
	if err != nil {
		return fmt.Errorf("fill: %w", err)
	}
	return nil
}

// percentile returns the batch latency at the fraction p, from 0 to 1. It sorts r.latency.
func (r *result) percentile(p float64) time.Duration {
	slices.Sort(r.latency)
	return r.latency[min(int(p*float64(len(r.latency))), len(r.latency)-1)]
}
