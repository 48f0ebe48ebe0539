package lua

// OpenLibraries registers the libraries that Valkey's scripts can use. The host may then remove what it does not want.
func (s *State) OpenLibraries() {
	for _, open := range []func(*State){
		openBase, openString, openTable, openMath, openOS, openCoroutine, openBit, openCjson, openCmsgpack, openStruct,
	} {
		open(s)
	}
}
