package peer

import (
	"context"
	"errors"
	"strconv"
	"time"

	"valkey/frontend/resp"
	"valkey/internal/sockets"
)

// idleMax is how many unused connections a Pool keeps.
const idleMax = 8

// Pool keeps connections to one server for reuse. Any goroutine may use it.
type Pool struct {
	idle chan *pooled
}

type pooled struct {
	*Conn
	loggedIn bool
	db       int
	// silenceMax is the socket's present limit, which is that of the last request.
	silenceMax time.Duration
}

// NewPool returns an empty pool.
func NewPool() *Pool { return &Pool{idle: make(chan *pooled, idleMax)} }

// Close closes the connections that are not in use.
func (p *Pool) Close() {
	for c := p.take(); c != nil; c = p.take() {
		_ = c.Close() // An idle connection has no unsent data.
	}
}

func (p *Pool) take() *pooled {
	select {
	case c := <-p.idle:
		return c
	default:
		return nil
	}
}

// Do runs a command in a database and returns its reply; an error reply is a resp.Error. The command must be safe to
// repeat: a kept connection may turn out to have been closed, and then a new one is tried.
func (p *Pool) Do(ctx context.Context, a Access, db int, command []string) (resp.Value, error) {
	if c := p.take(); c != nil {
		if c.silenceMax != a.KeptSilenceMax {
			c.silenceMax = a.KeptSilenceMax
			sockets.LimitSilence(c.Conn.Conn, c.silenceMax)
		}
		v, err := p.use(ctx, c, a, db, command)
		if _, answered := errors.AsType[resp.Error](err); err == nil || answered || ctx.Err() != nil {
			return v, err
		}
		p.Close() // The others are likely to be dead too.
	}
	conn, err := a.Dial(ctx)
	if err != nil {
		return resp.Value{}, err
	}
	return p.use(ctx, &pooled{Conn: conn}, a, db, command)
}

// use runs command on c, and returns c to the pool if it succeeded. Otherwise it closes c, which also cancels the
// command on the other server.
func (p *Pool) use(ctx context.Context, c *pooled, a Access, db int, command []string) (v resp.Value, err error) {
	stop := context.AfterFunc(ctx, c.Interrupt)
	if err = c.prepare(a, db); err == nil {
		v, err = c.Ask(command...)
	}
	if inOrder := stop() && err == nil; !inOrder || !p.keep(c) {
		_ = c.Close() // The outcome is already known, so an error changes nothing.
	}
	return v, err
}

func (p *Pool) keep(c *pooled) bool {
	select {
	case p.idle <- c:
		return true
	default:
		return false
	}
}

// prepare logs in and selects db, if needed. It waits for each reply, because the command that follows must not run as
// the wrong user or in the wrong database.
func (c *pooled) prepare(a Access, db int) (err error) {
	if !c.loggedIn {
		c.loggedIn, err = true, c.Login(a)
	}
	if err == nil && c.db != db {
		c.db = db
		_, err = c.Ask("SELECT", strconv.Itoa(db))
	}
	return err
}
