// Package keytransfer carries keys to other servers for MIGRATE, while this server keeps serving. The engine decides
// what is sent and which commands wait for it.
package keytransfer

import (
	"context"
	"crypto/tls"
	"sync"

	"valkey/configs"
	"valkey/frontend/shell"
	"valkey/internal/wake"
	"valkey/server/engine"
)

// Options are what a Migrator needs.
type Options struct {
	// Context ends when the server stops.
	Context context.Context
	Config  *configs.Config
	Engine  *engine.Engine
	Log     *shell.Log
	// Locked runs a function under the engine lock, as a separate batch.
	Locked func(func())
	// Certificates returns the TLS configuration for connections to other servers, or nil for plain TCP.
	Certificates func() *tls.Config
	// Replicas returns how many replicas of the cluster node at address must have key before it is deleted here.
	Replicas func(address string, key []byte) int
}

// Migrator runs MIGRATE's transfers, with one sender for each target server. The engine lock guards it.
type Migrator struct {
	Options
	// senders is keyed by the target's address.
	senders map[string]*sender
	// running tracks the senders' goroutines.
	running sync.WaitGroup
	// warned is set once the log has said that a target refuses WAIT.
	warned bool
}

// Open makes a zero Migrator ready.
func (m *Migrator) Open(o Options) { m.Options, m.senders = o, make(map[string]*sender) }

// Migrate queues x for the sender of its address. A migration inside a transaction runs at once instead, over a
// separate connection, under the lock that the transaction holds.
func (m *Migrator) Migrate(x *engine.Migration) {
	if x.Inside {
		c := &sender{m: m, address: x.Address, hold: func(f func()) { f() }, db: -1}
		defer c.hangUp()
		c.carry(x)
		return
	}
	c := m.senders[x.Address]
	if c == nil {
		c = &sender{m: m, address: x.Address, hold: m.Locked, wake: make(chan struct{}, 1), db: -1}
		m.senders[x.Address] = c
		m.running.Go(c.run) // Wait waits for this goroutine. It ends after an idle time, or with the context.
	}
	c.queue = append(c.queue, x)
	wake.Up(c.wake)
}

// MigrationLinks returns the number of senders, each of which has a connection or is about to open one.
func (m *Migrator) MigrationLinks() int { return len(m.senders) }

// Wait blocks until all senders have ended. It is called after the server's context has ended, and takes no lock.
func (m *Migrator) Wait() { m.running.Wait() }
