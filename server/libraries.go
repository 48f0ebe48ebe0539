package server

import (
	"errors"
	"fmt"
	"os"

	"valkey/configs"
	"valkey/frontend/shell"
	"valkey/server/engine"
)

// AttachLibraries creates the host that loads modules from shared libraries. The host registers itself with the engine.
type AttachLibraries = func(*engine.Engine) engine.Libraries

// openModulesAndUsers loads the module libraries and then the ACL users. It is the last step of New, because a library
// may call any command while it loads, and the users' rules may name its commands. It holds the engine lock because a
// library may start threads.
func (s *Server) openModulesAndUsers(attach AttachLibraries) error {
	e, c := s.engine, s.config
	e.Lock()
	defer e.Unlock()
	load := whyNotLoaded
	if attach != nil {
		host := attach(e)
		load, e.Front.Libraries = host.Load, host.Loaded
		c.LoadedLibraries = func() (list []configs.Library) {
			for _, m := range host.Loaded() {
				list = append(list, configs.Library{Path: m.Path, Args: m.Args})
			}
			return list
		}
	}
	for _, l := range c.Libraries {
		switch err := load(l); {
		case err == nil:
		case l.Without != "":
			c.Warnings = append(c.Warnings, fmt.Sprintf("%s: the library is skipped; %s. %v", l.Place, l.Without, err))
		default:
			return &configs.LoadError{SourceLine: l.Place, Reason: "Cannot load the module: " + err.Error(),
				Hint: "Remove this line if your clients and data do not need the module."}
		}
	}
	if err := c.CheckTaken(); err != nil {
		return err
	}
	if err := shell.ConfigureUsers(&e.Front); err != nil {
		return err
	}
	s.users.Begin()
	return nil
}

// whyNotLoaded replaces the library loader in the static build, and returns why l cannot be loaded. The error normally
// advises installing configs.HostProgram, the build that can load libraries. It does not if l is optional and its file
// is missing, since the server would not switch to that build for such a library.
func whyNotLoaded(l configs.Library) error {
	if _, err := os.Stat(l.Path); err != nil && l.Without != "" {
		return fmt.Errorf("%s: %s", l.Path, configs.Strerror(err))
	}
	return errors.New(configs.NoHost())
}
