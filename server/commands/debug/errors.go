package debug

import (
	"valkey/frontend/resp"
	"valkey/server/engine"
)

// Wire errors of this family.
const (
	errNotListpack   = resp.Error("ERR Not a listpack encoded object.")
	errNotQuicklist  = resp.Error("ERR Not a quicklist encoded object.")
	errPackedMaximum = resp.Error("ERR argument must be a memory value bigger than 1 and smaller than 4gb")
	errDatabase      = resp.Error("ERR Out of range database")
	errNoTable       = resp.Error("ERR The value stored at the specified key is not represented using an hash table")
	errNeedsRESP3    = resp.Error("ERR RESP2 is not supported by this command")

	errLinksStandalone = resp.Error("ERR Debug option only available for cluster mode enabled setup!")
)

const errRestart = resp.Error("ERR failed to restart the server. Check server logs.")

func errRewriteAll(why string) resp.Error {
	return engine.Errorf("CONFIG-REWRITE-FORCE-ALL failed: %s", why)
}

func errProtocolType(names string) resp.Error {
	return engine.Errorf("Wrong protocol type name. Please use one of the following: %s", names)
}

func errLinkDirection(word []byte) resp.Error { return engine.Errorf("Unknown direction %s", word) }
func errLinkNode(id []byte) resp.Error        { return engine.Errorf("Unknown node %s", id) }
