//go:build cgo

package modhost

/*
#include <dlfcn.h>
#include <stdlib.h>
#include "abi.h"
*/
import "C"

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"unsafe"

	"valkey/configs"
	"valkey/frontend/session"
)

// Module is a loaded module, with the library that it came from.
type Module struct {
	// name is empty until the module has named itself.
	name    string
	version int
	source  configs.Library
	library unsafe.Pointer
	options option

	// loading is true until OnLoad returns. Only OnLoad may declare commands, types and directives.
	loading bool
	// calling counts the module's running uses of Call. The module cannot be unloaded during one.
	calling int
	// types counts the data types that the module has created. A module with one cannot be unloaded.
	types    int
	commands []*Command
	// using lists the other modules whose shared functions this one has taken.
	using []*Module

	// cleanups are run in reverse order when the module is unloaded, or has failed to load.
	cleanups []func()

	directives directives
	onInfo     callback

	// reported has the functions that reportShortfall has logged for this module.
	reported map[string]bool
}

// option is a set of SetModuleOptions' flags.
type option int

const (
	optionHandlesIOErrors option = 1 << iota
	optionNoImplicitSignal
	optionHandlesAsyncLoad
	optionNestedNotifications
	optionSkipsValidation
	optionHandlesSlotMigration
	optionEnd
)

// optionNames are the names of the options in INFO, by bit. Matched by Valkey's tests.
var optionNames = []string{
	"handle-io-errors", "no-implicit-signal-modified", "handle-repl-async-load", "allow-nested-keyspace-notifications",
	"skip-command-validation", "handle-atomic-slot-migration",
}

func (m *Module) has(o option) bool { return m != nil && m.options&o != 0 }

// Load implements engine.Libraries.
func (h *Host) Load(l configs.Library) error {
	m := &Module{source: l, loading: true}
	err := m.open()
	if err != nil {
		return err
	}
	h.engine.States.Set(h.loaded, true)
	h.joining = l.Beside
	err = m.start()
	h.joining = nil
	if err != nil {
		h.discard(m)
		return err
	}
	h.setModules(append(h.modules, m))
	// Matched by Valkey's tests: the whole text.
	log(session.LogNotice, fmt.Sprintf("Module '%s' loaded from %s", m.name, l.Path))
	log(session.LogVerbose, "Some functions of the module API are absent",
		session.LogText("functions", strings.Join(absent, ", ")))
	h.events.moduleChanged(m, subeventModuleLoaded)
	return nil
}

func (m *Module) open() error {
	path := m.source.Path
	if info, err := os.Stat(path); err == nil && info.Mode().Perm()&0o111 == 0 {
		return fmt.Errorf("%s does not have execute permissions", path)
	}
	name := C.CString(path)
	defer C.free(unsafe.Pointer(name))
	var why *C.char
	if m.library = C.vm_open_library(name, &why); m.library != nil {
		return nil
	}
	defer C.free(unsafe.Pointer(why))
	if err := checkMachine(path); err != nil {
		return err
	}
	return errors.New(C.GoString(why))
}

// entryPoint finds a function of the library, with the prefix ValkeyModule_ or RedisModule_.
func (m *Module) entryPoint(name string) callback {
	for _, prefix := range []string{"ValkeyModule_", "RedisModule_"} {
		symbol := C.CString(prefix + name)
		found := C.dlsym(m.library, symbol)
		C.free(unsafe.Pointer(symbol))
		if found != nil {
			return callback{found}
		}
	}
	return callback{}
}

// nameInCrashes sets the name under which the log reports a crash in the module's code.
func (m *Module) nameInCrashes(name string) {
	text, logFile := C.CString(name), C.CString(host.engine.Config.Logfile)
	C.vm_watch_crashes(logFile)
	C.vm_name_library(m.entryPoint("OnLoad").address, text)
	C.free(unsafe.Pointer(text))
	C.free(unsafe.Pointer(logFile))
}

// start runs OnLoad, and then checks the module's directives and adds its commands.
func (m *Module) start() error {
	onLoad := m.entryPoint("OnLoad")
	if !onLoad.exists() {
		return fmt.Errorf("%s is no module: it exports neither ValkeyModule_OnLoad nor RedisModule_OnLoad", m.source.Path)
	}
	m.nameInCrashes(m.source.Path)
	var args [][]byte
	for _, arg := range host.engine.Config.ArgumentsOf(m.source) {
		args = append(args, []byte(arg))
	}
	var list stringList // The arguments last as long as the module, as in Valkey.
	list.fill(&host.strings, args)
	m.cleanups = append(m.cleanups, func() { list.free(&host.strings) })
	ctx := host.enter(m, nil)
	ok := onLoad.succeeds(ctx.word(), address(unsafe.SliceData(list.all)), uintptr(len(args)))
	ctx.leave()
	m.loading = false
	switch { // Matched by Valkey's tests: "initialization failed", and "Module name is busy".
	case m.name == "":
		return fmt.Errorf("%s: initialization failed. Module name is busy, or the module has given none", m.source.Path)
	case !ok:
		return fmt.Errorf("%s: initialization failed in the OnLoad of module '%s'", m.source.Path, m.name)
	}
	if err := m.checkDirectives(); err != nil {
		return err
	}
	return m.addCommands()
}

// discard removes every trace of a module, and closes its library.
func (h *Host) discard(m *Module) {
	h.logins.forget(m)
	for _, cleanup := range slices.Backward(m.cleanups) {
		cleanup()
	}
	h.timers.removeAll(m)
	C.vm_name_library(m.entryPoint("OnLoad").address, nil)
	h.events.forget(m)
	h.cluster.forget(m)
	C.dlclose(m.library)
	h.engine.States.Set(h.loaded, len(h.modules) > 0)
}

// Unload implements engine.Libraries.
func (h *Host) Unload(name string) error {
	m := h.find(name)
	if m == nil {
		return errNoSuchModule
	}
	if err := h.mayUnload(m); err != nil {
		return err
	}
	if onUnload := m.entryPoint("OnUnload"); onUnload.exists() {
		ctx := h.enter(m, nil)
		ok := onUnload.succeeds(ctx.word())
		ctx.leave()
		if !ok {
			return errUnloadRefused
		}
	}
	h.setModules(slices.DeleteFunc(h.modules, func(o *Module) bool { return o == m }))
	h.events.moduleChanged(m, subeventModuleUnloaded)
	h.discard(m)
	m.log(session.LogNotice, "Module unloaded")
	return nil
}

// unloadAll lets the modules clean up at a shutdown. A module that cannot be unloaded stays until the process exits.
func (h *Host) unloadAll() {
	h.stopped = true
	for _, m := range slices.Backward(slices.Clone(h.modules)) {
		if err := h.Unload(m.name); err != nil {
			m.log(session.LogVerbose, "A module stays until the exit", session.LogErr(err))
		}
	}
}

func (h *Host) mayUnload(m *Module) error {
	switch rule := h.engine.Front.Users.RuleOnModule(m.name); {
	case m.types > 0:
		return errUnloadTypes
	case len(h.usersOf(m)) > 0:
		return errUnloadShared
	case h.blocked.count[m] > 0:
		return errUnloadBlocked
	case h.timers.anyOf(m):
		return errUnloadTimer
	case m.calling > 0:
		return errUnloadRunning
	case rule != "":
		// Matched by Valkey's tests: the whole text.
		log(session.LogWarning, fmt.Sprintf("Module %s unload blocked: An ACL user has reference to rule '%s'", m.name, rule))
		return errUnloadACL
	}
	return nil
}

func (h *Host) find(name string) *Module {
	for _, m := range h.modules {
		if strings.EqualFold(m.name, name) {
			return m
		}
	}
	return nil
}

func (h *Host) setModules(modules []*Module) {
	h.modules = modules
	if !h.stopped { // Subscribers outlast a shutdown, and the successor has its modules.
		h.engine.Front.PubSub.HasModules = len(h.Loaded()) > 0
	}
}

// Loaded implements engine.Libraries.
func (h *Host) Loaded() (list []session.Module) {
	for _, m := range h.modules {
		if m.source.Beside != nil { // The built-in module of the same name is listed in place of this library.
			continue
		}
		listed := session.Module{
			Name: m.name, Version: m.version, Path: m.source.Path, Args: m.source.Args,
			Filters: h.filters.countOf(m), UsedBy: namesOf(h.usersOf(m)), Using: namesOf(m.using),
		}
		for bit, name := range optionNames {
			if m.has(1 << bit) {
				listed.Options = append(listed.Options, name)
			}
		}
		list = append(list, listed)
	}
	return list
}

func namesOf(modules []*Module) (names []string) {
	for _, m := range modules {
		names = append(names, m.name)
	}
	return names
}

// reportShortfall logs, once for each module, that it has called a function which does less here than in Valkey.
func (m *Module) reportShortfall(function, consequence string) {
	if m == nil || m.reported[function] {
		return
	}
	if m.reported == nil {
		m.reported = map[string]bool{}
	}
	m.reported[function] = true
	m.log(session.LogWarning, "A module calls a function that this server lacks", session.LogText("function", function),
		session.LogText("consequence", consequence))
}

func apiIsModuleNameBusy(name string) bool {
	if host.joining != nil && host.joining.Name == name {
		return false
	}
	isNamed := func(m session.Module) bool { return strings.EqualFold(m.Name, name) }
	return host.find(name) != nil || slices.ContainsFunc(host.engine.Front.Listed, isNamed)
}

func apiSetModuleAttribs(ctx *Context, name string, version, _ int) {
	if m := ctx.module; m.name == "" && !apiIsModuleNameBusy(name) {
		m.name, m.version = name, version
		m.nameInCrashes(name)
	}
}

func apiSetModuleOptions(ctx *Context, options int) { ctx.module.options = option(options) }

func apiGetModuleOptionsAll() int { return int(optionEnd - 1) }
