//go:build cgo

package modhost

import (
	"slices"
	"unsafe"

	"valkey/configs"
	"valkey/server/engine"
	"valkey/server/engine/state"
)

// notifications passes keyspace events to modules. An event arises in the middle of a change, where no module may run,
// so it is queued until the command's handler has returned. An expiry between commands is queued until the end of the
// batch. But the event of an expiry is always delivered before its key gets a new value: see lookUp and
// state.ModuleExpiry.
type notifications struct {
	subscriptions []*subscription
	pending       []notification
	// keys holds the key names of the pending events, back to back.
	keys []byte
	jobs []job
	// delivering counts the calls of deliver that are running, one inside the other.
	delivering int
}

type subscription struct {
	module   *Module
	classes  eventClass
	function callback
	// running is true while the callback runs, so that it does not get the events that it causes itself.
	running bool
}

type notification struct {
	class eventClass
	event string
	db    int
	key   []byte
	// suppressed lists the subscriptions that do not get the event, because they were running when it arose.
	suppressed []*subscription
}

// job is a module's deferred work. It runs at the end of the outermost command or callback, and its writes join that
// call's transaction.
type job struct {
	module *Module
	run    func()
}

// eventClass is a set of classes of events, as the API numbers them.
type eventClass int

const (
	// classLoaded is the class of a key that has been loaded from a snapshot. Only modules get it.
	classLoaded eventClass = 1 << 12
	classEnd    eventClass = 1 << 15
)

// classes maps the API's bit numbers to the server's event classes.
var classes = [...]configs.NotifyFlags{
	configs.NotifyKeyspace, configs.NotifyKeyevent, configs.NotifyGeneric, configs.NotifyString, configs.NotifyList,
	configs.NotifySet, configs.NotifyHash, configs.NotifyZset, configs.NotifyExpired, configs.NotifyEvicted,
	configs.NotifyStream, configs.NotifyKeyMiss, 0, configs.NotifyModule, configs.NotifyNew,
}

func (c eventClass) flags() (flags configs.NotifyFlags) {
	for bit, flag := range classes {
		if c&(1<<bit) != 0 {
			flags |= flag
		}
	}
	return flags
}

func classOf(flags configs.NotifyFlags) (c eventClass) {
	for bit, flag := range classes {
		if flags&flag != 0 {
			c |= 1 << bit
		}
	}
	return c
}

func apiGetKeyspaceNotificationFlagsAll() int { return int(classEnd - 1) }

func apiGetNotifyKeyspaceEvents() int { return int(classOf(host.engine.Config.NotifyKeyspaceEvents)) }

func apiSubscribeToKeyspaceEvents(ctx *Context, classes int, function callback) error {
	n, s := &host.notifications, &subscription{module: ctx.module, classes: eventClass(classes), function: function}
	n.setSubscriptions(append(slices.Clone(n.subscriptions), s))
	ctx.module.cleanups = append(ctx.module.cleanups, func() {
		n.setSubscriptions(slices.DeleteFunc(slices.Clone(n.subscriptions), func(o *subscription) bool { return o == s }))
		n.jobs = slices.DeleteFunc(n.jobs, func(j job) bool { return j.module == s.module })
	})
	return nil
}

func (n *notifications) setSubscriptions(list []*subscription) {
	n.subscriptions = list
	host.engine.States.Set(state.ModuleExpiry, n.wanted().flags()&configs.NotifyExpired != 0)
	host.engine.Events.Listen(n.wanted().flags(), func(class configs.NotifyFlags, event string, db int, key []byte) {
		n.add(classOf(class), event, db, key)
	})
}

// wanted returns the classes that have a subscriber.
func (n *notifications) wanted() (all eventClass) {
	for _, s := range n.subscriptions {
		all |= s.classes
	}
	return all
}

func (n *notifications) add(class eventClass, event string, db int, key []byte) {
	n.keys = append(n.keys, key...)
	note := notification{class: class, event: event, db: db, key: n.keys[len(n.keys)-len(key):]}
	for _, s := range n.subscriptions {
		if s.running && !s.module.has(optionNestedNotifications) {
			note.suppressed = append(note.suppressed, s)
		}
	}
	n.pending = append(n.pending, note)
	n.updateState()
}

// hasExpiry reports whether the latest pending event is that of an expired key.
func (n *notifications) hasExpiry() bool {
	return len(n.pending) > 0 && n.pending[len(n.pending)-1].class == classOf(configs.NotifyExpired)
}

func (n *notifications) updateState() {
	host.engine.States.Set(state.ModuleWork, len(n.pending)+len(n.jobs)+len(host.events.pending) > 0)
}

// deliver passes on the pending events. c is the call that has caused them.
func (n *notifications) deliver(c *engine.Call) {
	if host.frozen() {
		return
	}
	n.delivering++
	for len(n.pending) > 0 {
		batch := n.pending
		// Events that a callback causes are delivered by a nested deliver, inside that callback.
		n.pending = n.pending[len(batch):]
		for i := range batch {
			n.notify(&batch[i], c)
		}
		if n.delivering == 1 && len(n.pending) == 0 && cap(n.keys) <= replyBytesKept {
			n.pending, n.keys = batch[:0], n.keys[:0]
		} else if n.delivering == 1 && len(n.pending) == 0 {
			n.pending, n.keys = nil, nil
		}
	}
	n.delivering--
	n.updateState()
}

func (n *notifications) notify(note *notification, c *engine.Call) {
	for _, s := range n.subscriptions {
		if s.classes&note.class == 0 || slices.Contains(note.suppressed, s) {
			continue
		}
		ctx, key := host.enter(s.module, c.Client), host.strings.get(note.key)
		ctx.purpose, ctx.db = forNotification, note.db
		if c.Argv != nil {
			ctx.origin = c
		}
		outer := s.running
		s.running = true
		s.function.call(ctx.word(), uintptr(note.class), address(host.names.of(note.event)), address(key))
		s.running = outer
		ctx.leave()
		host.strings.put(key)
	}
}

// deliverIdle passes on the events that no command has caused.
func (n *notifications) deliverIdle() {
	if host.engine.States.Any(state.ModuleWork) {
		host.access.CatchUp()
	}
}

// runJobs runs the jobs, and those that they cause, at the end of the outermost call.
func (n *notifications) runJobs() {
	if host.frozen() {
		return
	}
	host.events.deliver()
	c := host.access.Innermost()
	for n.deliver(c); len(n.jobs) > 0; n.deliver(c) {
		j := n.jobs[0]
		n.jobs = n.jobs[1:]
		j.run()
	}
}

func (n *notifications) addJob(m *Module, run func()) {
	n.jobs = append(n.jobs, job{m, run})
	n.updateState()
}

func apiAddPostNotificationJob(ctx *Context, function callback, data unsafe.Pointer, free callback) error {
	e, n := host.engine, &host.notifications
	if e.States.Any(state.Loading) || e.States.Any(state.Replica) && e.Config.ReplicaReadOnly {
		return errFailed
	}
	m, db := ctx.module, ctx.db
	n.addJob(m, func() {
		ctx := host.enter(m, nil)
		ctx.db = db
		function.call(ctx.word(), uintptr(data))
		if free.exists() {
			free.call(uintptr(data))
		}
		ctx.leave()
	})
	return nil
}

func apiNotifyKeyspaceEvent(ctx *Context, class int, event string, key *String) error {
	if ctx == nil {
		return errFailed
	}
	host.engine.Events.Publish(eventClass(class).flags(), event, ctx.db, key.bytes())
	if c := host.access.Innermost(); c != nil {
		host.notifications.deliver(c)
	}
	return nil
}

// keyLoaded notifies modules at once that a key has been loaded from a snapshot.
func (n *notifications) keyLoaded(db int, key []byte) {
	if n.wanted()&classLoaded == 0 {
		return
	}
	ctx := host.enter(nil, nil)
	n.add(classLoaded, "loaded", db, key)
	n.deliver(ctx.call)
	ctx.leave()
}
