package replication

import (
	"valkey/frontend/resp"
	"valkey/server/engine"
)

// Sessions is the keeper of the sessions of front ports, as far as the stream reaches it.
type Sessions interface {
	// Expect is told that the primary may hand its sessions to this replica, and which scripts they know.
	Expect(scripts [][]byte)
}

const wordSessions = "SESSIONS"

// AnnounceSessions returns the command that makes replicas Expect. It is a GETACK, whose argument Valkey and our
// earlier releases ignore. That argument is a request in wire form.
func AnnounceSessions(scripts [][]byte) [][]byte {
	news := resp.AppendCommand(nil, append([][]byte{[]byte(wordSessions)}, scripts...)...)
	return [][]byte{[]byte("REPLCONF"), []byte("GETACK"), news}
}

// expectSessions reads the argument of the primary's GETACK.
func expectSessions(c *engine.Call, news []byte) {
	words, n, _ := new(resp.Parser).Next(news, nil, &resp.Limits{}) // The usual argument is no request.
	if n == 0 || len(words) == 0 || string(words[0]) != wordSessions {
		return
	}
	if sessions := engine.Feature[Sessions](c.Server); sessions != nil {
		sessions.Expect(words[1:])
	}
}
