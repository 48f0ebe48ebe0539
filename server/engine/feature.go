package engine

// role wraps a feature's state, so that Feature finds it only under the exact type T with which it was registered.
type role[T any] struct{ state T }

// Register makes a feature's state available as Feature[T]. Callers name T, so that the compiler checks the state
// against it, and tools/tidy checks that every T which is looked up is also registered.
func Register[T any](e *Engine, state T) { e.features = append(e.features, role[T]{state}) }

// Feature returns what was registered as a T, or the zero T if the feature is off. A feature's commands use it to find
// the feature's state, whose type the engine does not know.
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

// Close calls the functions added with OnClose, which free the features' resources. Nothing may be running any more.
func (e *Engine) Close() {
	for _, free := range e.closers {
		free()
	}
}
