// Package lua is Lua 5.1 as Valkey 9.1 embeds it: the same results, error texts, iteration orders and limits, in a
// register machine of our own. "PUC" in these comments is PUC-Rio's reference implementation in C, which Valkey uses.
// The package is pure: bytes go in, and whatever a script does to the world goes through Go functions that the host
// (the embedding program) gives it. The host also supplies time and randomness (Options).
//
// # For a host
//
//	s := lua.New(lua.Options{MemoryMax: 1 << 30})
//	s.OpenLibraries()
//	f, err := s.Load("@user_script", source)    // *lua.Error: the text of a syntax error
//	results, err := s.Run(f, lua.Int(1))        // *lua.Error: what the script raised, and where
//
// A State has one user at a time, and belongs to no goroutine: a host may run it on a Go coroutine (iter.Pull) and
// suspend it in the middle of a script, from a hook (State.SetHook) or from any Go function.
//
// # For a Go function that scripts call
//
//	func bitNot(s *lua.State) int {             // returns how many results it has pushed
//		s.Push(lua.Int(^s.ArgInt(1)))           // arguments count from 1; a wrong one raises PUC's error
//		return 1
//	}
//
// Errors are not returned as values: State.Errorf and State.Raise end the function with a panic, which State.Run and
// pcall catch. A function that must clean up uses defer. State.Call calls any Lua value and returns its results.
//
// Strings that come from arguments (Value.Text, State.ArgString) share Lua's memory; they never change and may be
// kept. Results and tables that a Go function builds are counted against Options.MemoryMax as they are made. Before it
// builds something large in Go memory, it calls State.Reserve. A loop whose length a script decides calls State.Spend,
// so that the host's hook can interrupt it.
//
// # For a library of this package
//
// A library is a file with one function `openName(s *State)`, which makes a table, registers its functions in it
// (State.Register) and sets it as a global. library.go lists them. DESIGN.md describes the rest of the design.
package lua
