//go:build cgo

package modhost

import (
	"slices"
	"sync"
	"unsafe"

	"valkey/internal/slot"
	"valkey/server/cluster/routing"
	"valkey/server/cluster/topology"
	"valkey/server/engine"
	"valkey/store"
)

// cluster passes the messages of the cluster bus to modules.
type cluster struct {
	receivers []receiver
}

// receiver is a module's callback for the cluster messages with one type and one module ID.
type receiver struct {
	address  busAddress
	module   *Module
	function callback
}

type busAddress struct {
	module uint64
	kind   uint8
}

// The sizes of the API's strings: the name of a node or a migration, and an IP address with its terminating NUL.
const (
	nodeIDBytes = 40
	ipBytes     = 46
)

var _ routing.Libraries = (*Host)(nil)

// clusterBus returns the cluster bus, or nil outside cluster mode.
func clusterBus() routing.ModuleBus { return engine.Feature[routing.ModuleBus](&host.engine.Parts) }

// nodeIDAt reads a node's ID at p, which need not be NUL-terminated.
func nodeIDAt(p *byte) string {
	n := 0
	for n < nodeIDBytes && *(*byte)(unsafe.Add(unsafe.Pointer(p), n)) != 0 {
		n++
	}
	return string(unsafe.Slice(p, n))
}

// busID encodes the module's name as its ID in cluster messages. As in Valkey, all names that are not valid data type
// names share the ID 0.
func (m *Module) busID() uint64 {
	if id, ok := store.ParseModuleID(m.name, 0); ok {
		return uint64(id)
	}
	return 0
}

func apiRegisterClusterMessageReceiver(ctx *Context, kind uint8, function callback) {
	c, at := &host.cluster, busAddress{ctx.module.busID(), kind}
	c.receivers = slices.DeleteFunc(c.receivers, func(r receiver) bool { return r.address == at })
	if function.exists() {
		c.receivers = append(c.receivers, receiver{at, ctx.module, function})
	}
}

// forget removes the receivers of a module that is being unloaded.
func (c *cluster) forget(m *Module) {
	c.receivers = slices.DeleteFunc(c.receivers, func(r receiver) bool { return r.module == m })
}

func (c *cluster) receiverOf(m topology.ModuleMessage) (r receiver, ok bool) {
	for _, r := range c.receivers {
		if r.address == (busAddress{m.Module, m.Type}) {
			return r, true
		}
	}
	return r, false
}

// Receive implements routing.Libraries.
func (h *Host) Receive(m topology.ModuleMessage) {
	if _, ok := h.cluster.receiverOf(m); !ok {
		return
	}
	m.Payload = slices.Clone(m.Payload)
	h.events.later(len(m.Payload), func() {
		r, ok := h.cluster.receiverOf(m)
		if !ok {
			return
		}
		sender, payload := cString(m.Node), cString(unsafe.String(unsafe.SliceData(m.Payload), len(m.Payload)))
		ctx := h.enter(r.module, nil)
		r.function.call(ctx.word(), address(sender), uintptr(m.Type), address(payload), uintptr(len(m.Payload)))
		ctx.leave()
		cFree(sender)
		cFree(payload)
	})
}

func apiSendClusterMessage(ctx *Context, target *byte, kind uint8, payload *byte, length uint32) error {
	m := topology.ModuleMessage{Module: ctx.module.busID(), Type: kind, Payload: unsafe.Slice(payload, length)}
	if target != nil {
		m.Node = nodeIDAt(target)
	}
	if bus := clusterBus(); bus == nil || target != nil && m.Node == "" || !bus.SendForModule(m) {
		return errFailed
	}
	return nil
}

// MayMoveSlots implements routing.Libraries.
func (h *Host) MayMoveSlots() error {
	for _, m := range h.modules {
		if !m.has(optionHandlesSlotMigration) {
			return errMigrationUnsupported(m.name)
		}
	}
	return nil
}

// myClusterID is the buffer that GetMyClusterID returns. It is in C's memory for the life of the process, and its
// content changes after CLUSTER RESET HARD.
var myClusterID = sync.OnceValue(cNew[[nodeIDBytes + 1]byte])

func apiGetMyClusterID() *byte {
	view := routing.View(&host.engine.Parts)
	if view == nil {
		return nil
	}
	copy(myClusterID()[:], view.Myself.ID)
	return &myClusterID()[0]
}

func apiGetClusterSize() uint64 {
	if bus := clusterBus(); bus != nil {
		return uint64(len(bus.Report().Standings()))
	}
	return 0
}

// apiGetClusterNodesList returns a NULL-terminated array of node IDs.
func apiGetClusterNodesList(_ *Context, count *uint64) **byte {
	bus := clusterBus()
	if bus == nil {
		return nil
	}
	nodes := slices.DeleteFunc(bus.Report().Standings(), func(s topology.Standing) bool { return s.Pending })
	list := cMake[*byte](len(nodes) + 1)
	for i, node := range nodes {
		list[i] = cString(node.ID)
	}
	*count = uint64(len(nodes))
	return &list[0]
}

func apiFreeClusterNodesList(list **byte) {
	for at := list; at != nil && *at != nil; at = (**byte)(unsafe.Add(unsafe.Pointer(at), unsafe.Sizeof(at))) {
		cFree(*at)
	}
	cFree(list)
}

func apiGetClusterNodeInfo(_ *Context, id, ip, primary *byte, port, flags *int32) error {
	return describeNode(topology.Client{TLS: host.engine.Config.TlsCluster}, id, ip, primary, port, flags)
}

func apiGetClusterNodeInfoForClient(_ *Context, client uint64, id, ip, primary *byte, port, flags *int32) error {
	cl, err := clientByID(client)
	if err != nil {
		return err
	}
	cfg := host.engine.Config
	return describeNode(topology.Client{TLS: cfg.TlsCluster, IPv6: routing.AddressesFor(cfg, cl).IPv6},
		id, ip, primary, port, flags)
}

func describeNode(client topology.Client, id, ip, primary *byte, port, flags *int32) error {
	bus := clusterBus()
	if bus == nil {
		return errFailed
	}
	view, all := bus.Report().View(), bus.Report().Standings()
	node := view.Node(nodeIDAt(id))
	i := slices.IndexFunc(all, func(s topology.Standing) bool { return node != nil && s.ID == node.ID && !s.Pending })
	if i < 0 {
		return errFailed
	}
	if ip != nil { // Write nothing after the NUL: the API documents a shorter buffer than the longest address needs.
		text := node.IPFor(client)
		text = text[:min(len(text), ipBytes-1)] + "\x00"
		copy(unsafe.Slice(ip, len(text)), text)
	}
	if primary != nil {
		to := unsafe.Slice(primary, nodeIDBytes)
		clear(to)
		if node.Primary != nil {
			copy(to, node.Primary.ID)
		}
	}
	var bits int32
	for bit, set := range []bool{
		node == view.Myself, !node.Replica, node.Replica, all[i].Suspected, node.Failed, all[i].NoFailover,
	} {
		bits |= cBool(set) << bit
	}
	setOptional(port, int32(node.PortFor(client)))
	setOptional(flags, bits)
	return nil
}

// The flags of SetClusterFlags.
const (
	clusterNoFailover    = 1 << 1
	clusterNoRedirection = 1 << 2
)

func apiSetClusterFlags(ctx *Context, flags uint64) {
	bus := clusterBus()
	if bus != nil && flags&clusterNoFailover != 0 {
		bus.Pin()
	}
	if bus != nil && flags&clusterNoRedirection != 0 {
		ctx.module.reportShortfall("SetClusterFlags with NO_REDIRECTION", "each node still serves only its own slots")
	}
}

func apiClusterKeySlotC(key []byte) uint32 { return uint32(slot.Of(key)) }

func apiClusterKeySlot(key *String) uint32 { return apiClusterKeySlotC(key.bytes()) }

// slotNames holds a key name for each slot: the first of the shortest alphanumeric names that hash to it. The order of
// digits makes them the same as Valkey's names, which modules may have put into their keys. It is in C's memory.
var slotNames = sync.OnceValue(func() [][4]byte {
	const digits = "0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
	names := cMake[[4]byte](slot.Count)
	for length, count := 1, len(digits); length < len(names[0]); length, count = length+1, count*len(digits) {
		for n := range count {
			var name [4]byte
			for i := length - 1; i >= 0; i, n = i-1, n/len(digits) {
				name[i] = digits[n%len(digits)]
			}
			if taken := &names[slot.Of(name[:length])]; taken[0] == 0 {
				*taken = name
			}
		}
	}
	return names
})

func apiClusterCanonicalKeyNameInSlot(n uint32) *byte {
	if n >= slot.Count {
		return nil
	}
	return &slotNames()[n][0]
}
