// Package peer sends commands to the client port of another node, over connections that it keeps for reuse.
package peer

import (
	"context"
	"errors"
	"net"
	"slices"
	"strconv"
	"time"

	"valkey/frontend/resp"
)

// idleMax is how many unused connections to one node are kept.
const idleMax = 8

// Peer is one node. Any goroutine may use it.
type Peer struct {
	idle chan *conn
}

// Access is how a new connection is made.
type Access struct {
	Dial           func(ctx context.Context) (net.Conn, error)
	User, Password string // without a password there is no AUTH
}

type conn struct {
	net.Conn
	in *resp.Reader
	db int
}

// New returns a peer without a connection.
func New() *Peer { return &Peer{idle: make(chan *conn, idleMax)} }

// Close closes the connections that are not in use.
func (p *Peer) Close() {
	for c := p.take(); c != nil; c = p.take() {
		_ = c.Close() // nothing is unsent
	}
}

func (p *Peer) take() *conn {
	select {
	case c := <-p.idle:
		return c
	default:
		return nil
	}
}

// Do runs a command in a database and returns its reply; an error reply is a resp.Error. The command must be safe to
// repeat: a kept connection may turn out to have been closed, and then a new one is tried.
func (p *Peer) Do(ctx context.Context, a Access, db int, command []string) (resp.Value, error) {
	if c := p.take(); c != nil {
		v, err := p.use(ctx, c, db, [][]string{command})
		if _, answered := errors.AsType[resp.Error](err); err == nil || answered || ctx.Err() != nil {
			return v, err
		}
	}
	socket, err := a.Dial(ctx)
	if err != nil {
		return resp.Value{}, err
	}
	var commands [][]string
	switch {
	case a.Password != "" && a.User != "":
		commands = append(commands, []string{"AUTH", a.User, a.Password})
	case a.Password != "":
		commands = append(commands, []string{"AUTH", a.Password})
	}
	return p.use(ctx, &conn{Conn: socket, in: resp.NewReader(socket)}, db, append(commands, command))
}

// use sends commands and returns the reply to the last. It keeps the connection if that is still in order. Closing it
// ends the command on the other node too.
func (p *Peer) use(ctx context.Context, c *conn, db int, commands [][]string) (resp.Value, error) {
	stop := context.AfterFunc(ctx, func() { _ = c.SetDeadline(time.Unix(1, 0)) }) // it fails only if c is closed
	last := len(commands) - 1
	err := c.prepare(db, commands[:last])
	var v resp.Value
	if err == nil {
		v, err = c.exchange(commands[last])
	}
	if inOrder := stop() && err == nil; !inOrder || !p.keep(c) {
		_ = c.Close() // nothing that was written matters any more
	}
	return v, err
}

func (p *Peer) keep(c *conn) bool {
	select {
	case p.idle <- c:
		return true
	default:
		return false
	}
}

// prepare runs what a command depends on, and waits for the replies: it must not run in the wrong database.
func (c *conn) prepare(db int, commands [][]string) error {
	if c.db != db {
		c.db, commands = db, append(slices.Clip(commands), []string{"SELECT", strconv.Itoa(db)})
	}
	for _, command := range commands {
		if _, err := c.exchange(command); err != nil {
			return err
		}
	}
	return nil
}

func (c *conn) exchange(command []string) (resp.Value, error) {
	if _, err := c.Write(resp.AppendCommand(nil, command...)); err != nil {
		return resp.Value{}, err
	}
	v, err := c.in.Read()
	if err == nil && v.IsError() {
		err = resp.Error(v.Str)
	}
	return v, err
}
