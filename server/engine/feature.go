package engine

// role is a feature's state under the one type by which it is looked up.
type role[T any] struct{ state T }

// Register makes a feature's state available as Feature[T]. Callers name T, so that the compiler checks the state
// against it, and tools/tidy checks that every T which is looked up is also registered.
func Register[T any](e *Engine, state T) { e.features = append(e.features, role[T]{state}) }

// Feature returns what was registered as a T, or the zero T if the feature is off. That is how a feature's commands
// find its state, of whose type the engine knows nothing.
func Feature[T any](p *Parts) (state T) {
	for _, f := range p.features {
		if r, ok := f.(role[T]); ok {
			return r.state
		}
	}
	return state
}

// OnClose adds a function for Close to call.
func (e *Engine) OnClose(free func()) { e.closers = append(e.closers, free) }

// Close frees what the features hold, once nothing runs any more.
func (e *Engine) Close() {
	for _, free := range e.closers {
		free()
	}
}
