package frontsim

import (
	"errors"
	"slices"

	"valkey/frontport/core"
)

// lobby is where new clients wait, unread, until a primary has shown that it keeps sessions.
type lobby struct {
	keepsSessions bool
	// isInquiring is set from the start of the one dial that asks for that, until the pause after its failure is over.
	isInquiring bool
	waiting     []*wire
}

var errNoPrimary = errors.New("no primary has answered")

func (r *servicePort) accept(s *socket) {
	r.own(s)
	c := r.w.connections[s.peer.address]
	c.accepted(r, s)
	r.post(func() {
		client := &wire{process: r, socket: s, connection: c, acceptedAt: r.w.Now}
		if r.keepsSessions {
			r.admit(client)
			return
		}
		r.waiting = append(r.waiting, client)
		r.inquire()
	})
}

func (r *servicePort) admit(client *wire) {
	local := client.connection.destination()
	entry := core.Entry{Local: local, IsRemote: !local.Addr().IsLoopback()}
	waited := r.w.Now - client.acceptedAt
	if !client.hasRetried {
		waited = 0
	}
	client.socket.wake = client.wake
	client.owner = r.pool.Admit(client, client.socket.peer.address, entry, waited)
}

func (r *servicePort) inquire() {
	if r.isInquiring || r.route == nil || len(r.waiting) == 0 {
		return
	}
	r.isInquiring = true
	r.dialLink(core.Dial{SmallPackets: true}, func(s *socket, _ string, err error) {
		s.close()
		if err != nil {
			r.After(r.pool.Timeouts.Retry, r.inquireAgain)
			return
		}
		r.keepsSessions, r.isInquiring = true, false
		for _, client := range r.waiting {
			r.admit(client)
		}
		r.waiting = nil
	})
}

func (r *servicePort) inquireAgain() {
	r.isInquiring = false
	r.turnAway(true)
	r.inquire()
}

// turnAway ends the wait of those for whom it is over. A hang-up shows only after an attempt has failed.
func (r *servicePort) turnAway(hasFailed bool) {
	r.waiting = slices.DeleteFunc(r.waiting, func(client *wire) bool {
		client.hasRetried = client.hasRetried || hasFailed
		isOver := r.w.Now-client.acceptedAt >= r.pool.Timeouts.Wait || hasFailed && client.HasHungUp()
		if isOver {
			client.Write(r.Refusal(client.socket.peer.address, errNoPrimary))
		}
		if isOver || r.hangsUp {
			client.Close()
		}
		return isOver || r.hangsUp
	})
}
