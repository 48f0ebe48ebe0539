package watching

import (
	"strconv"

	"valkey/configs"
	"valkey/frontend/session"
	"valkey/server/engine/observe"
)

// Events publishes keyspace events.
type Events struct {
	front     *session.Front
	observers *observe.List
	// channel is scratch space for the name of the channel that an event is sent on.
	channel []byte
	// name is scratch space for the name of an event.
	name []byte

	// listened is the set of classes that listener gets. It is empty without a listener.
	listened configs.NotifyFlags
	listener Listener
}

// Listener gets events whatever notify-keyspace-events says. It runs in the middle of a change, as an observer does.
type Listener func(class configs.NotifyFlags, event string, db int, key []byte)

// Listen sets the only listener, and the classes that it gets.
func (v *Events) Listen(classes configs.NotifyFlags, l Listener) { v.listened, v.listener = classes, l }

// Wanted reports whether Publish may have a receiver for an event of a class.
func (v *Events) Wanted(class configs.NotifyFlags) bool {
	return (v.front.Config.NotifyKeyspaceEvents|v.listened)&class != 0
}

// ListenerOf returns the listener if it gets the events of class, and otherwise nil. It is for events that only the
// listener gets, and pub/sub subscribers do not.
func (v *Events) ListenerOf(class configs.NotifyFlags) Listener {
	if v.listened&class == 0 {
		return nil
	}
	return v.listener
}

// NewEvents returns a publisher to the subscribers of front.
func NewEvents(front *session.Front, observers *observe.List) *Events {
	return &Events{front: front, observers: observers}
}

// Publish sends an event on the channels that notify-keyspace-events asks for, if that includes the event's class. It
// must precede the propagation of the change, so that the event survives a crash exactly if the change does.
func (v *Events) Publish(class configs.NotifyFlags, event string, db int, key []byte) {
	if v.listened&class != 0 {
		v.listener(class, event, db, key)
	}
	flags, subs := v.front.Config.NotifyKeyspaceEvents, &v.front.PubSub
	if flags&class == 0 || subs.Channels.Len()+subs.Patterns.Len() == 0 && subs.Journal == nil && subs.Recorder == nil {
		return
	}
	if flags&configs.NotifyKeyspace != 0 {
		v.channel = append(appendChannel(v.channel[:0], "__keyspace@", db), key...)
		v.name = append(v.name[:0], event...)
		v.send(v.name)
	}
	if flags&configs.NotifyKeyevent != 0 {
		v.channel = append(appendChannel(v.channel[:0], "__keyevent@", db), event...)
		v.send(key)
	}
	v.channel = session.Emptied(v.channel)
}

func (v *Events) send(message []byte) {
	if v.observers.WantPushes() {
		v.front.PubSub.Listeners(v.channel, v.observers.Pushing)
	}
	v.front.PublishLocal(session.FromKeyspace, session.Channel, v.channel, message)
}

func appendChannel(b []byte, prefix string, db int) []byte {
	b = strconv.AppendInt(append(b, prefix...), int64(db), 10)
	return append(b, "__:"...)
}
