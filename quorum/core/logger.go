package core

import "fmt"

// eventLogger turns raft's warnings and errors into events. It drops the lower levels, since this package's own events
// report elections and changes of membership. A panic in raft is a bug of this package.
type eventLogger struct {
	out   *Effects
	group GroupID
}

func (eventLogger) Debug(...any)                  {}
func (eventLogger) Debugf(string, ...any)         {}
func (eventLogger) Info(...any)                   {}
func (eventLogger) Infof(string, ...any)          {}
func (l eventLogger) Warning(v ...any)            { l.out.event(EventRaftWarning, l.group, "", fmt.Sprint(v...)) }
func (l eventLogger) Warningf(f string, v ...any) { l.Warning(fmt.Sprintf(f, v...)) }
func (l eventLogger) Error(v ...any)              { l.out.event(EventRaftError, l.group, "", fmt.Sprint(v...)) }
func (l eventLogger) Errorf(f string, v ...any)   { l.Error(fmt.Sprintf(f, v...)) }
func (l eventLogger) Fatal(v ...any)              { l.Panic(v...) }
func (l eventLogger) Fatalf(f string, v ...any)   { l.Panicf(f, v...) }
func (l eventLogger) Panicf(f string, v ...any)   { l.Panic(fmt.Sprintf(f, v...)) }
func (eventLogger) Panic(v ...any)                { panic("BUG: raft: " + fmt.Sprint(v...)) }
