package core

import "fmt"

// raftLog turns raft's warnings and errors into events. It drops the lower levels, since this package's own events
// report elections and changes of membership. A panic in raft is a bug of this package.
type raftLog struct {
	out   *Effects
	group GroupID
}

func (raftLog) Debug(...any)                  {}
func (raftLog) Debugf(string, ...any)         {}
func (raftLog) Info(...any)                   {}
func (raftLog) Infof(string, ...any)          {}
func (l raftLog) Warning(v ...any)            { l.out.event(EventRaftWarning, l.group, "", fmt.Sprint(v...)) }
func (l raftLog) Warningf(f string, v ...any) { l.Warning(fmt.Sprintf(f, v...)) }
func (l raftLog) Error(v ...any)              { l.out.event(EventRaftError, l.group, "", fmt.Sprint(v...)) }
func (l raftLog) Errorf(f string, v ...any)   { l.Error(fmt.Sprintf(f, v...)) }
func (l raftLog) Fatal(v ...any)              { l.Panic(v...) }
func (l raftLog) Fatalf(f string, v ...any)   { l.Panicf(f, v...) }
func (l raftLog) Panicf(f string, v ...any)   { l.Panic(fmt.Sprintf(f, v...)) }
func (raftLog) Panic(v ...any)                { panic("BUG: raft: " + fmt.Sprint(v...)) }
