//go:build cgo

package modhost

import (
	"slices"
	"unsafe"
)

// sharedFunction is a function that one module exports to the others (ExportSharedAPI).
type sharedFunction struct {
	module  *Module
	address unsafe.Pointer
}

func apiExportSharedAPI(ctx *Context, name string, function unsafe.Pointer) error {
	if _, taken := host.shared[name]; taken {
		return errFailed
	}
	host.shared[name] = sharedFunction{ctx.module, function}
	ctx.module.cleanups = append(ctx.module.cleanups, func() { delete(host.shared, name) })
	return nil
}

func apiGetSharedAPI(ctx *Context, name string) unsafe.Pointer {
	f, found := host.shared[name]
	if m := ctx.module; found && f.module != m && !slices.Contains(m.using, f.module) {
		m.using = append(m.using, f.module)
	}
	return f.address
}

// usersOf returns the modules that have taken a function of m.
func (h *Host) usersOf(m *Module) (users []*Module) {
	for _, other := range h.modules {
		if slices.Contains(other.using, m) {
			users = append(users, other)
		}
	}
	return users
}
