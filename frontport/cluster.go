package frontport

import (
	"context"
	"errors"
	"maps"
	"math"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"valkey/protocol/checkin"
	"valkey/protocol/mux"
	"valkey/protocol/shardlist"
)

// ClusterOptions make a front port serve each shard of a strict cluster on a port of its own
// (docs/adr/0029-a-port-for-each-shard.md). They need Options.KeepSessions, and listeners for TCP only.
type ClusterOptions struct {
	// Host is where the servers tell clients to find the ports. "" means the address that a client has connected to.
	Host string
	// ShowsReplica is keep.Entrance.ShowsReplica.
	ShowsReplica bool
	// Ranges has one element for each listener.
	Ranges []PortRange
	// FitLoops, unless nil, is told how many event loops may be busy at once, whenever ports are added.
	FitLoops func(loops int)
}

// PortRange has the ports above that of a listener, on the same address. It shares them with the other processes of a
// reload. One goroutine at a time calls it.
type PortRange interface {
	// Listen may be repeated for a port.
	Listen(port uint16) (net.Listener, error)
	// Drop gives a port up, apart from the listeners that Listen has returned.
	Drop(port uint16)
	// DropAbove is Drop for every higher port.
	DropAbove(port uint16)
	// Offer lets the next process take the ports over.
	Offer()
	// Release gives the ports up, apart from the listeners that Listen has returned.
	Release()
	// Taken returns the ports that the newest process has. It is for use after Release.
	Taken() []uint16
}

// cluster keeps a port open for each shard. The first port is the front port's own, and exists from the start.
type cluster struct {
	service *service
	options *ClusterOptions

	// list is nil until the sentinels have sent one. fleet is the group that has.
	list  atomic.Pointer[shardlist.Ports]
	fleet atomic.Pointer[checkin.Fleet]
	// changed has a capacity of 1, and says that list has changed.
	changed chan struct{}
	// open is what the servers are told, or nil.
	open atomic.Pointer[mux.ShardPorts]
	// report is the part of a check-in that all ports share.
	report atomic.Pointer[checkin.Cluster]
	// maxClients is the limit of each port. Clients that wait for one shard must not take the files of the others.
	maxClients atomic.Int64
	// allClientsMax limits the sum, since a port keeps the clients that it has when its share shrinks. It is 0 until a
	// share has shrunk.
	allClientsMax atomic.Int64

	// mu guards the rest, and the calls of options.Ranges.
	mu sync.Mutex
	// places is indexed by the distance from the first port.
	places []*place
	phase  clusterPhase
	// first is set only while the phase is accepting.
	first firstSockets
	// trimAt is when to give up the ports beyond the list that a reload has brought. It is zero if that is not pending.
	trimAt time.Time
}

type clusterPhase uint8

const (
	standingBy clusterPhase = iota // A former process may still take the clients.
	accepting
	released // The process opens no more ports, and only serves the clients that it has.
)

// place is one port of the range.
type place struct {
	// port is nil until it has been started, which no longer happens once a reload has released this process.
	port *port
	// listeners have been opened, and are yet to be given to port.
	listeners []net.Listener
	// isOpen is set if clients reach this front port there, in this process or the newest.
	isOpen bool
	// triedAt is the time of the last attempt to open it, and trouble the error that the log has last named.
	triedAt time.Time
	trouble string
}

func newCluster(s *service) *cluster {
	c := &cluster{service: s, options: s.options.Cluster, changed: make(chan struct{}, 1)}
	c.places = []*place{{isOpen: true}}
	c.report.Store(new(checkin.Cluster))
	c.maxClients.Store(int64(s.options.MaxClients))
	return c
}

// follow puts a list in force. It waits only for the first, since a failover must not wait for another process.
func (c *cluster) follow(list *shardlist.Ports, fleet checkin.Fleet) {
	c.fleet.Store(&fleet)
	if c.list.Swap(list) == nil {
		c.review()
		return
	}
	select {
	case c.changed <- struct{}{}:
	default:
	}
}

// run keeps the ports in line with the list until ctx ends.
func (c *cluster) run(ctx context.Context) {
	ticks := time.NewTimer(untilBeat(reviewPortsEvery))
	defer ticks.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticks.C:
			ticks.Reset(untilBeat(reviewPortsEvery))
		case <-c.changed:
		}
		c.review()
	}
}

func (c *cluster) review() {
	c.mu.Lock()
	defer c.mu.Unlock()
	list := c.list.Load()
	if list == nil {
		return
	}
	for len(c.places) < len(list.Shards) {
		c.places = append(c.places, new(place))
	}
	if c.phase == released {
		c.findTaken(list)
	} else {
		c.openPorts(list)
	}
	c.tellServers(list)
	if c.phase == accepting {
		c.acceptAtNewPorts()
		c.trim()
	}
	c.report.Store(c.describe(list))
}

// number returns the TCP port of a place, or 0 if it would be beyond the last.
func (c *cluster) number(distance int) uint16 {
	if n := int(c.service.number) + distance; n <= math.MaxUint16 {
		return uint16(n)
	}
	return 0
}

func (p *place) isDue() bool { return !p.isOpen && time.Since(p.triedAt) >= reopenEvery }

func (c *cluster) openPorts(list *shardlist.Ports) {
	before := len(c.service.ports())
	for distance, p := range c.places {
		switch {
		case !list.IsVacant(distance):
		case distance == 0:
			c.refuseIfUnused(p)
		default:
			c.closeIfUnused(p, distance)
		}
		if !p.isDue() || list.IsVacant(distance) {
			continue
		}
		p.triedAt = time.Now()
		err := c.openPort(p, distance)
		p.isOpen = err == nil
		if p.port != nil {
			p.port.isClosed.Store(!p.isOpen)
		}
		c.logOpening(p, list, distance, err)
	}
	if n := len(c.service.ports()); n > before {
		c.fitTo(n)
	}
}

// closeIfUnused closes the port of a removed shard once it leads nowhere. Libraries back off from a port that refuses
// them. A port that this process has never started may have come with a reload.
func (c *cluster) closeIfUnused(p *place, distance int) {
	if p.port != nil {
		if !p.isOpen || !p.port.follower.route.Load().hangsUp {
			return
		}
		closeAll(p.listeners)
		p.listeners, p.isOpen = nil, false
		p.port.stopAccepting()
	}
	for _, r := range c.options.Ranges {
		r.Drop(c.number(distance))
	}
}

// refuseIfUnused is closeIfUnused for the first port. go-redis asks for the slots again after a refusal, but not after
// a connection that was accepted and closed.
func (c *cluster) refuseIfUnused(p *place) {
	if c.first == nil || p.isOpen && !p.port.follower.route.Load().hangsUp {
		return
	}
	if c.first.refuse() == nil && p.isOpen { // If the kernel cannot do that, the port keeps hanging up on its clients.
		p.isOpen = false
		p.port.stopAccepting()
	}
}

var errBeyondLastPort = errors.New("there is no port above 65535")

// openPort starts the port even if it cannot listen, so that its check-ins report the failure to the sentinels.
func (c *cluster) openPort(p *place, distance int) (err error) {
	if p.port == nil {
		if p.port, err = c.service.startPort(distance, c.number(distance)); err != nil {
			return err
		}
	}
	if distance == 0 {
		p.listeners, err = c.first.reopen()
		return err
	}
	if c.number(distance) == 0 {
		return errBeyondLastPort
	}
	var opened []net.Listener
	for _, r := range c.options.Ranges {
		l, err := r.Listen(c.number(distance))
		if err != nil {
			closeAll(opened)
			return err
		}
		opened = append(opened, l)
	}
	p.listeners = opened
	return nil
}

func (c *cluster) logOpening(p *place, list *shardlist.Ports, distance int, err error) {
	log, port, name := &c.service.options.Log, int(c.service.number)+distance, list.Shards[distance].Name
	switch {
	case err == nil:
		log.Info().Int("port", port).Str("name", name).Msg("A shard's port is open")
	case err.Error() != p.trouble:
		p.trouble = err.Error()
		log.Warn().Err(err).Int("port", port).Str("name", name).
			Msg("A shard's port cannot be opened, so its keys get SLOTDOWN here; trying again every second")
	}
}

func (c *cluster) fitTo(ports int) {
	o := &c.service.options
	if c.options.FitLoops != nil {
		c.options.FitLoops(min(ports, busyPortsMax) * o.Threads)
	}
	share := max(1, (fileLimit()-reservedFiles)/ports-filesPerPort*o.Threads)
	if share < o.MaxClients {
		c.allClientsMax.Store(int64(share * ports))
	}
	if share < int(c.maxClients.Load()) {
		c.maxClients.Store(int64(share))
		o.Log.Warn().Int("maxclients", share).Int("open_files", fileLimit()).
			Msg("The limit on open files lowers maxclients of each shard; raise it with ulimit -n or LimitNOFILE")
	}
}

// maxClientsOf returns how many clients f may have now.
func (c *cluster) maxClientsOf(f *port) int64 {
	share, left := c.maxClients.Load(), c.allClientsMax.Load()
	if left == 0 {
		return share
	}
	for _, other := range c.service.ports() {
		if other != f {
			left -= other.stats.clients.Load()
		}
	}
	return max(min(share, left), 0)
}

// findTaken asks the newest process whether it has the ports of the shards added since this one was released.
func (c *cluster) findTaken(list *shardlist.Ports) {
	isDue := false
	for distance, p := range c.places {
		isDue = isDue || p.isDue() && !list.IsVacant(distance)
	}
	if !isDue {
		return
	}
	holders := map[uint16]int{}
	for _, r := range c.options.Ranges {
		for _, port := range r.Taken() {
			holders[port]++
		}
	}
	for distance, p := range c.places {
		p.triedAt = time.Now()
		p.isOpen = p.isOpen || holders[c.number(distance)] == len(c.options.Ranges)
		if p.isOpen && p.port != nil {
			p.port.isClosed.Store(false)
		}
	}
}

func (c *cluster) tellServers(list *shardlist.Ports) {
	open := mux.ShardPorts{}
	for distance, shard := range list.Shards {
		if shard.ID != "" && c.places[distance].isOpen {
			open[shard.ID] = c.number(distance)
		}
	}
	if told := c.open.Load(); told != nil && maps.Equal(*told, open) {
		return
	}
	c.open.Store(&open)
	for _, f := range c.service.ports() {
		f.wakeLoops()
	}
}

func (c *cluster) acceptAtNewPorts() {
	for _, p := range c.places {
		if p.listeners != nil {
			p.port.beginAccepting(p.listeners)
			p.listeners = nil
		}
	}
}

// trim closes the ports that only the former process had, as after a reload for a cluster with fewer shards. Clients
// would hang there.
func (c *cluster) trim() {
	last := c.number(len(c.places) - 1)
	if c.trimAt.IsZero() || time.Now().Before(c.trimAt) || last == 0 {
		return
	}
	c.trimAt = time.Time{}
	for _, r := range c.options.Ranges {
		r.DropAbove(last)
	}
}

// describe says which shards are served. The newest process reports for itself whether it reaches a shard's primary.
func (c *cluster) describe(list *shardlist.Ports) *checkin.Cluster {
	report := &checkin.Cluster{Version: list.Version}
	for distance, shard := range list.Shards {
		p := c.places[distance]
		if !list.IsVacant(distance) && (!p.isOpen || c.phase != released && !p.port.serves(shard)) {
			report.Unserved = append(report.Unserved, uint16(distance))
		}
	}
	return report
}

// beginAccepting gets the listeners of the first port, which a former process may have left refusing.
func (c *cluster) beginAccepting(listeners []net.Listener) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.phase, c.first = accepting, duplicateAll(listeners)
	c.trimAt = time.Now().Add(trimAfter)
	first := c.places[0]
	first.port, first.listeners = c.service.ports()[0], listeners
	if c.first.listen() != nil {
		closeAll(listeners)
		first.listeners, first.isOpen = nil, false
		if list := c.list.Load(); list != nil {
			c.tellServers(list)
		}
	}
	c.acceptAtNewPorts()
	for _, r := range c.options.Ranges {
		r.Offer()
	}
}

// release is due before the ports stop accepting. No port is started afterwards.
func (c *cluster) release() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.phase = released
	if first := c.places[0]; !first.isOpen { // The next process expects sockets that listen.
		first.isOpen = c.first.listen() == nil
	}
	c.first.close()
	c.first = nil
	for _, p := range c.places {
		closeAll(p.listeners)
		p.listeners = nil
	}
	for _, r := range c.options.Ranges {
		r.Release()
	}
}
