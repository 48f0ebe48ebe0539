package server

import (
	"errors"
	"fmt"
	"os"

	"valkey/configs"
	"valkey/frontend/shell"
	"valkey/server/engine"
)

// AttachLibraries makes the host of shared libraries, which registers itself with the engine.
type AttachLibraries = func(*engine.Engine) engine.Libraries

// openModulesAndUsers is the last step of New. A library may call any command while it loads, and the users' rules may
// name its commands. The lock is held because it may start threads.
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

// whyNotLoaded stands in for the host in the static server. That server does not look for the other one on behalf of an
// optional library whose file is missing, so installing it would not help.
func whyNotLoaded(l configs.Library) error {
	if _, err := os.Stat(l.Path); err != nil && l.Without != "" {
		return fmt.Errorf("%s: %s", l.Path, configs.Strerror(err))
	}
	return errors.New(configs.NoHost())
}
