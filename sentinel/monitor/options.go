package monitor

import (
	"strconv"
	"strings"
	"time"
	"unicode"

	"valkey/sentinel/warning"
)

// set changes settings from left to right; those before a wrong one stay changed.
func (w *watch) set(options []Option) error {
	f := w.fleet
	f.Timer.Touch()
	defer f.Do(Save{})
	for _, o := range options {
		if err := w.setOne(o); err != nil {
			return &OptionError{Option: o, Err: err}
		}
		if strings.EqualFold(o.Name, "auth-pass") {
			o.Value = "******"
		} else if o.Value2 != "" {
			o.Value += " " + o.Value2
		}
		f.Primary.Event(Warning, "+set", " "+o.Name+" "+o.Value)
	}
	return nil
}

func (w *watch) setOne(o Option) error {
	f, c := w.fleet, &w.fleet.Config
	if len(o.Value) > optionBytesMax || len(o.Value2) > optionBytesMax {
		return ErrBadValue
	}
	switch strings.ToLower(o.Name) {
	case "down-after-milliseconds":
		for _, l := range f.Links {
			l.Review()
		}
		return milliseconds(&c.DownAfter, o.Value, 1)
	case "failover-timeout":
		return milliseconds(&c.FailoverTimeout, o.Value, 1)
	case "primary-reboot-down-after-period", "master-reboot-down-after-period":
		return milliseconds(&c.RebootDownAfter, o.Value, 0)
	case "parallel-syncs":
		return positive(&c.ParallelSyncs, o.Value)
	case "quorum":
		return positive(&c.Quorum, o.Value)
	case "max-lag-bytes":
		n, err := strconv.ParseUint(o.Value, 10, 63)
		if err != nil {
			return ErrBadValue
		}
		if c.MaxLagBytes == 0 && n != 0 {
			f.Log(warning.LagNotSaved.With(f.Name))
		}
		c.MaxLagBytes = n
	case "notification-script":
		return w.setScript(&c.Notification, o.Value)
	case "client-reconfig-script":
		return w.setScript(&c.Reconfig, o.Value)
	case "auth-pass":
		w.setCredential(&c.Pass, o.Value)
	case "auth-user":
		w.setCredential(&c.User, o.Value)
	case "rename-command":
		return rename(c.Renamed, o.Value, o.Value2)
	default:
		return ErrUnknownOption
	}
	return nil
}

func (w *watch) setScript(path *string, value string) error {
	if w.fleet.Global.DenyScriptsReconfig {
		return ErrScriptsDenied
	}
	*path = value
	return nil
}

// setCredential also has the servers see the new value.
func (w *watch) setCredential(credential *string, value string) {
	*credential = value
	w.registration.dropProbe()
	for s := range w.fleet.Servers {
		s.Reconnect()
	}
}

// rename sets the name by which the servers know a command. That has to be ASCII, whose case is the same everywhere.
func rename(names map[string]string, command, to string) error {
	from := strings.ToUpper(command)
	ascii := !strings.ContainsFunc(command, func(r rune) bool { return r > unicode.MaxASCII })
	if command == "" || to == "" || !ascii || names[from] == "" && len(names) >= renamesMax {
		return ErrBadValue
	}
	if names[from] = to; from == strings.ToUpper(to) {
		delete(names, from)
	}
	return nil
}

func milliseconds(d *time.Duration, s string, least int64) error {
	ms, err := strconv.ParseInt(s, 10, 64)
	if err != nil || ms < least || ms > millisecondsMax {
		return ErrBadValue
	}
	*d = time.Duration(ms) * time.Millisecond
	return nil
}

func positive(n *int, s string) error {
	v, err := strconv.Atoi(s)
	if err != nil || v < 1 || v > 1<<31-1 {
		return ErrBadValue
	}
	*n = v
	return nil
}
