package session

import (
	"net/netip"

	"valkey/configs"
	"valkey/frontend/absence"
	"valkey/frontend/acl"
	"valkey/internal/hosts"
)

// HasPriority reports whether a connection comes from priority-subnets.
func (f *Front) HasPriority(l Link) bool {
	return f.Config.PrioritySubnets.Any() && !l.IsUnix() && comesFrom(&f.Config.PrioritySubnets, l.Remote())
}

func comesFrom(subnets *configs.Subnets, remote string) bool {
	ip, err := netip.ParseAddr(hosts.Of(remote))
	return err == nil && subnets.Contains(ip)
}

// Reserve returns a function that counts the unused slots of maxclients-reserved, which a client from the address
// remote may not take; it returns 0 for a priority client. The function captures the current settings, so any goroutine
// may call it.
func (f *Front) Reserve() func(remote string) int64 {
	subnets := f.Config.PrioritySubnets
	reserved := f.Config.MaxclientsReserved
	clients := f.Clients
	return func(remote string) int64 {
		if !subnets.Any() || comesFrom(&subnets, remote) {
			return 0
		}
		return max(0, reserved-int64(clients.PriorityLen()))
	}
}

// HasRoom reports whether another client may connect. Priority clients may use all of maxclients; other clients must
// leave maxclients-reserved to them. emptyLinks is the number of multiplexed connections from front ports (proxies)
// that carry no session; each counts as a client. Absent clients do not count; see [Front.ReviewAbsence].
func (f *Front) HasRoom(priority bool, emptyLinks int) bool {
	c := f.Config
	all := int64(absence.Counted(f.Clients.Len()+emptyLinks, f.absentees.count, int(c.Maxclients)))
	if all >= c.Maxclients { // Sessions that have returned on top of the limit must not lock replicas and operators out.
		return priority && f.absentees.hasReturned && f.unusedReserve() > 0
	}
	ordinary := all - int64(f.Clients.PriorityLen()-f.absentees.priority)
	return priority || !c.PrioritySubnets.Any() || ordinary < c.Maxclients-c.MaxclientsReserved
}

// Connect registers a new client and gives it its id.
func (f *Front) Connect(c *Client) {
	f.Clients.Add(c)
	f.Stats.Connections++
	c.CreatedMs, c.ActiveMs = f.Now(), f.Now()
	c.W.Proto = int(f.Config.ClientDefaultResp)
	if f.ReplySpace != nil {
		c.W.Space = f.ReplySpace(c)
	}
	f.LogInDefault(c)
	c.ReplyCapacity, c.ReplyPeakMs = replyBufferMax, f.Now()
	f.AccountMemory(c)
}

// LogIn authenticates a client as user.
func (f *Front) LogIn(c *Client, user *acl.User) {
	f.endLogin(c)
	c.User = user
	c.Authenticated, c.EverAuthenticated = true, true
}

// LogInDefault resets a client to the default user. The client counts as authenticated only if that user is enabled and
// needs no password.
func (f *Front) LogInDefault(c *Client) {
	f.endLogin(c)
	if c.Kept != nil {
		c.Kept.Login = nil
	}
	c.User = f.Users.Default
	c.Authenticated = c.User.NoPass() && c.User.Enabled()
	c.EverAuthenticated = c.EverAuthenticated || c.Authenticated
}

// MustAuthenticate reports whether a client has to log in first. None has to while the default user is enabled and
// needs no password.
func (f *Front) MustAuthenticate(c *Client) bool {
	return !c.Authenticated && !(f.Users.Default.NoPass() && f.Users.Default.Enabled())
}

// Kill closes a client's connection without waiting for its output. The client is also removed from the server's state
// at once, unless one of its commands is executing.
func (f *Front) Kill(c *Client) {
	c.Kill()
	if c.Executing {
		f.memory.drop(c)
	} else {
		f.Owner.Disconnect(c)
	}
}

// Forget removes a client from all of the Front's state. It is idempotent.
func (f *Front) Forget(c *Client) {
	f.endLogin(c)
	f.UnsubscribeAll(c)
	f.Untrack(c)
	if c.tracked {
		c.tracked = false
		f.Trackers.Known--
	}
	f.Clients.Remove(c)
	f.memory.drop(c)
	f.endAbsence(c)
}

// AgeSeconds returns how long ago a client connected, as a difference of whole seconds.
func (f *Front) AgeSeconds(c *Client) int64 { return f.Now().SecondsSince(c.CreatedMs) }

// IdleSeconds returns how long ago a client last sent or was sent anything, as a difference of whole seconds.
// Output for an absent client does not count as sent.
func (f *Front) IdleSeconds(c *Client) int64 {
	if c.absent != nil {
		return f.Now().SecondsSince(c.absent.activeMs)
	}
	return f.Now().SecondsSince(c.ActiveMs)
}

// AccountClient updates a client's memory usage and checks its output limits, after its commands in a batch have run.
func (f *Front) AccountClient(c *Client) {
	f.AccountMemory(c)
	if f.Config.Maxmemory > 0 || f.Config.MaxmemoryClients != 0 {
		f.noteSending(c)
	}
	// A replica is checked when the stream grows instead, since it may have resumed with a backlog above its limit.
	if !c.IsReplica() {
		f.CheckOutput(c)
	}
	f.GuardMemory()
}

// WriteError sends an error to a client outside of any command, unless CLIENT REPLY suppresses it, and counts the
// error.
func (f *Front) WriteError(c *Client, err error) {
	if !c.Silenced() {
		c.W.Error(err.Error())
	}
	f.Stats.CountError(err.Error())
}
