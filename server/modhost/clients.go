//go:build cgo

package modhost

import (
	"math"
	"net/netip"
	"strings"
	"syscall"

	"valkey/frontend/session"
	"valkey/server/cluster/routing"
)

// The ids of clients without a connection. A module recognises the commands of the append-only file by aofClientID.
const (
	aofClientID = math.MaxUint64 - iota
	internalClientID
)

// idOf returns the client id that modules see. It is never 0, which modules take to mean no client.
func idOf(cl *session.Client) uint64 {
	switch {
	case replaysAOF(cl):
		return aofClientID
	case cl.ID == 0:
		return internalClientID
	}
	return cl.ID
}

func apiGetClientId(ctx *Context) uint64 { return idOf(ctx.client) }

func apiMustObeyClient(ctx *Context) bool { return ctx != nil && ctx.client.Replays }

func clientByID(id uint64) (*session.Client, error) {
	if cl := host.engine.Front.Clients.ByID(id); cl != nil {
		return cl, nil
	}
	return nil, syscall.ENOENT
}

func apiGetClientUserNameById(ctx *Context, id uint64) (*String, error) {
	cl, err := clientByID(id)
	switch {
	case err != nil:
		return nil, err
	case cl.User == nil:
		return nil, syscall.ENOTSUP
	}
	return newString(ctx, cl.User.Name()), nil
}

func apiGetClientNameById(ctx *Context, id uint64) *String {
	if cl, _ := clientByID(id); cl != nil && cl.Name != "" {
		return newString(ctx, cl.Name)
	}
	return nil
}

func apiSetClientNameById(id uint64, name *String) error {
	cl, err := clientByID(id)
	if err != nil {
		return err
	}
	if strings.ContainsFunc(name.String(), func(r rune) bool { return r <= ' ' || r > '~' }) {
		return syscall.EINVAL
	}
	cl.Name = name.String()
	return nil
}

// clientInfo has the layout of version 1 of the API's struct.
type clientInfo struct {
	version, flags, id uint64
	address            [46]byte
	port, db           uint16
}

func (info *clientInfo) fill(cl *session.Client) {
	*info = clientInfo{version: 1, id: cl.ID, db: uint16(cl.DB)}
	linked := cl.Link != nil
	secure, _ := cl.Link.(interface{ Secure() bool })
	for bit, set := range []bool{
		secure != nil && secure.Secure(), cl.Subs.Count() > 0, cl.Block != nil, cl.Tracking != nil,
		linked && cl.Link.IsUnix(), cl.Multi != nil, cl.ReadOnly, cl.Class() == session.ClassPrimary, cl.IsReplica(),
		cl.IsMonitor, cl.Internal, cl.Authenticated, cl.EverAuthenticated, !linked,
	} {
		info.flags |= uint64(cBool(set)) << bit
	}
	if !linked {
		return
	}
	if remote, err := netip.ParseAddrPort(cl.Link.Remote()); err == nil {
		copy(info.address[:len(info.address)-1], remote.Addr().String())
		info.port = remote.Port()
	}
}

func apiGetClientInfoById(info *clientInfo, id uint64) error {
	cl, err := clientByID(id)
	switch {
	case err != nil, info == nil:
		return err
	case info.version != 1:
		return errFailed
	}
	info.fill(cl)
	return nil
}

func apiPublishMessage(_ *Context, channel, message *String) int {
	return publish(channel, message, false)
}

func apiPublishMessageShard(_ *Context, channel, message *String) int {
	return publish(channel, message, true)
}

// publish sends a message to this server's subscribers, and in a cluster to those of other nodes. It is not replicated.
func publish(channel, message *String, shard bool) (receivers int) {
	server := &host.engine.Parts
	receivers = routing.DeliverLocal(server, channel.bytes(), message.bytes(), shard)
	if bus := routing.BusOf(server); bus != nil {
		bus.Publish(channel.bytes(), message.bytes(), shard)
	}
	return receivers
}
