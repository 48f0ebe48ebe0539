//go:build cgo

package modhost

import (
	"bytes"
	"fmt"
	"math"
	"strconv"
	"strings"

	"valkey/frontend/session/report"
	"valkey/internal/double"
	"valkey/internal/integer"
	"valkey/server/commands/info"
)

// InfoContext is the INFO text under construction, while one module's callback adds to it.
type InfoContext struct {
	handle
	module *Module
	// names are the arguments of INFO, which select the sections.
	names [][]byte
	text  []byte
	// inSection is true while the module adds to a section that INFO has asked for.
	inSection bool
	// inDict is true while a field with several values is open.
	inDict bool
}

// AppendInfo implements info.Libraries.
func (h *Host) AppendInfo(b []byte, names [][]byte) []byte {
	for _, m := range h.modules {
		// Skip modules while their values are being saved on another thread: no module code may run meanwhile, and waiting
		// would let monitoring stall the server.
		if !m.onInfo.exists() || h.saver.running != nil {
			continue
		}
		r := &InfoContext{module: m, names: names, text: b}
		r.handle = newHandle(r)
		ctx := h.enter(m, nil)
		m.onInfo.call(r.word(), 0) // The 0 says that this is not for a crash report.
		ctx.leave()
		r.endDict()
		r.release()
		b = r.text
	}
	return b
}

func apiRegisterInfoFunc(ctx *Context, f callback) error {
	ctx.module.onInfo = f
	return nil
}

func apiInfoAddSection(r *InfoContext, name string) error {
	title := r.module.name
	if name != "" {
		title += "_" + name
	}
	r.endDict()
	r.inSection = report.Names(r.names, title, r.module.name, "modules", "everything")
	if !r.inSection {
		return errFailed
	}
	if len(r.text) > 0 {
		r.text = append(r.text, "\r\n"...)
	}
	r.text = fmt.Appendf(r.text, "# %s\r\n", title)
	return nil
}

func apiInfoBeginDictField(r *InfoContext, name string) error {
	if !r.inSection {
		return errFailed
	}
	r.endDict()
	r.text, r.inDict = fmt.Appendf(r.text, "%s:", info.SafeName(r.module.name+"_"+name)), true
	return nil
}

func apiInfoEndDictField(r *InfoContext) error {
	if !r.inDict {
		return errFailed
	}
	r.endDict()
	return nil
}

func (r *InfoContext) endDict() {
	if r.inDict {
		r.text, r.inDict = append(bytes.TrimSuffix(r.text, []byte(",")), "\r\n"...), false
	}
}

func apiInfoAddFieldCString(r *InfoContext, field, value string) error {
	switch {
	case !r.inSection:
		return errFailed
	case r.inDict:
		r.text = fmt.Appendf(r.text, "%s=%s,", field, value)
	default:
		r.text = fmt.Appendf(r.text, "%s_%s:%s\r\n", r.module.name, field, value)
	}
	return nil
}

func apiInfoAddFieldString(r *InfoContext, field string, value *String) error {
	return apiInfoAddFieldCString(r, field, value.String())
}

func apiInfoAddFieldLongLong(r *InfoContext, field string, value int64) error {
	return apiInfoAddFieldCString(r, field, strconv.FormatInt(value, 10))
}

func apiInfoAddFieldULongLong(r *InfoContext, field string, value uint64) error {
	return apiInfoAddFieldCString(r, field, strconv.FormatUint(value, 10))
}

func apiInfoAddFieldDouble(r *InfoContext, field string, value float64) error {
	if math.IsInf(value, 0) || math.IsNaN(value) {
		return apiInfoAddFieldCString(r, field, string(double.Append(nil, value)))
	}
	return apiInfoAddFieldCString(r, field, strconv.FormatFloat(value, 'g', 17, 64))
}

// apiGetServerInfo returns the INFO text as a String in which every line ends with a NUL. Automatic memory can
// therefore free it, and a value can be returned to C without a copy.
func apiGetServerInfo(ctx *Context, section string) *String {
	var names [][]byte
	if section != "" {
		names = append(names, []byte(section))
	}
	return newString(ctx, strings.ReplaceAll(info.Text(&host.engine.Parts, names), "\r\n", "\x00"))
}

func apiFreeServerInfo(ctx *Context, data *String) { data.free(ctx) }

// infoField finds a value in a result of GetServerInfo.
func infoField(data *String, field string) (value []byte, found bool) {
	for rest := data.bytes(); len(rest) > 0; {
		var line []byte
		line, rest, _ = bytes.Cut(rest, []byte{0})
		if name, value, ok := bytes.Cut(line, []byte(":")); ok && string(name) == field && line[0] != '#' {
			return value, true
		}
	}
	return nil, false
}

func apiServerInfoGetField(ctx *Context, data *String, field string) *String {
	if value, found := infoField(data, field); found {
		return newString(ctx, value)
	}
	return nil
}

func apiServerInfoGetFieldC(data *String, field string) *byte {
	value, found := infoField(data, field)
	if !found {
		return nil
	}
	return &value[:len(value)+1][0] // For an empty value, this points to the NUL that ends its line.
}

func apiServerInfoGetFieldSigned(data *String, field string, failed *int32) int64 {
	return infoNumber(data, field, failed, integer.Parse)
}

func apiServerInfoGetFieldUnsigned(data *String, field string, failed *int32) uint64 {
	return infoNumber(data, field, failed, func(text []byte) (uint64, bool) {
		n, err := strconv.ParseUint(string(text), 10, 64)
		return n, err == nil
	})
}

func apiServerInfoGetFieldDouble(data *String, field string, failed *int32) float64 {
	return infoNumber(data, field, failed, func(text []byte) (float64, bool) {
		x, err := double.Parse(text)
		return x, err == nil
	})
}

// infoNumber parses a field's value. If the field is missing or invalid, it returns 0 and sets *failed.
func infoNumber[T int64 | uint64 | float64](data *String, field string, failed *int32, parse func([]byte) (T, bool)) T {
	value, _ := infoField(data, field)
	n, ok := parse(value)
	setOptional(failed, cBool(!ok))
	if !ok {
		return 0
	}
	return n
}
