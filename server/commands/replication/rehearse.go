package replication

import (
	"context"
	"slices"
	"sync/atomic"

	"valkey/frontend/acl"
	"valkey/frontend/session"
	"valkey/internal/names"
	"valkey/protocol/outlook"
	"valkey/server/engine"
	"valkey/server/peer"
)

// rehearsalsMax is how many rehearsals a server runs at once. Each sentinel has only one at a time.
const rehearsalsMax = 32

// Rehearsals holds the rehearsals in progress, oldest first. In a rehearsal, a sentinel orders this server to test the
// connections that it would need as a replica after a failover. Package outlook describes the messages. The engine lock
// guards the list.
type Rehearsals struct {
	// ProbeDisks is called when a rehearsal begins, and must not block.
	ProbeDisks func()
	// Names learns the addresses of the servers that are tested.
	Names *names.Book

	open []*rehearsal
}

// rehearsal is one sentinel's request that this server test its connections to other servers. It is kept until all of
// its results have been fetched.
type rehearsal struct {
	word string
	// results has one entry per address, which is nil while that probe is running.
	results []atomic.Pointer[string]
	stop    context.CancelFunc
}

// rehearse starts the connection tests that the sentinel requests in word, unless they are running, and replies with
// the results so far. It never blocks, since the sentinel's PINGs share the connection.
func rehearse(c *engine.Call, word string) error {
	addresses, err := outlook.ParseOrder(word)
	if err != nil {
		return engine.Errorf("%v", err)
	}
	all := engine.Feature[*Rehearsals](c.Server)
	if all == nil {
		return engine.ErrSyntax
	}
	i := slices.IndexFunc(all.open, func(r *rehearsal) bool { return r.word == word })
	if i < 0 {
		if len(all.open) == rehearsalsMax {
			all.end(0)
		}
		all.ProbeDisks()
		i = len(all.open)
		all.open = append(all.open, all.begin(c, word, addresses))
	}
	if all.open[i].reply(c) {
		all.end(i)
	}
	return nil
}

func (all *Rehearsals) end(i int) {
	all.open[i].stop()
	all.open = slices.Delete(all.open, i, i+1)
}

// begin starts a test connection to each address, with the settings that this server would use to connect to a
// primary.
func (all *Rehearsals) begin(c *engine.Call, word string, addresses []string) *rehearsal {
	access := peer.Access{Source: c.Config.BindSourceAddr, User: c.Config.Primaryuser, Password: c.Config.Primaryauth}
	if c.Config.TlsReplication {
		access.TLS = c.Server.Workers.NodeTLS()
	}
	wanted, stop := context.WithCancel(context.Background())
	r := &rehearsal{word: word, results: make([]atomic.Pointer[string], len(addresses)), stop: stop}
	for i, address := range addresses {
		to := access
		to.Address = address
		c.Server.Workers.Go(func(server context.Context) {
			defer context.AfterFunc(server, stop)()
			result, err := to.Probe(wanted, all.Names)
			if err != nil {
				result = "-" + err.Error()
			}
			r.results[i].Store(&result)
		})
	}
	return r
}

// reply writes the results so far, and reports whether all of the connection tests have finished.
func (r *rehearsal) reply(c *engine.Call) (complete bool) {
	complete = true
	c.Reply.Array(len(r.results))
	for i := range r.results {
		if result := r.results[i].Load(); result != nil {
			c.Reply.BulkString(*result)
		} else {
			c.Reply.BulkString(outlook.Pending)
			complete = false
		}
	}
	return complete
}

// psyncWords is a sample PSYNC command, with which answerProbe looks up PSYNC for a permission check.
var psyncWords = [][]byte{[]byte("psync"), []byte("?"), []byte("-1")}

// answerProbe answers another server that is testing whether it could replicate from this one. It returns the error
// that PSYNC would give this client, or else this server's run id.
func answerProbe(c *engine.Call) (string, error) {
	psync, known := c.Server.Cmds.Lookup(psyncWords)
	if !known {
		return "", errNoPsync
	}
	if user := c.Client.User; user != nil && !c.Front.Users.Permits(user, "psync ? -1") {
		return "", session.ErrPermission(user, &psync.Decl, acl.DeniedCommand)
	}
	return "OK " + c.Front.Host.Facts().RunID, nil
}
