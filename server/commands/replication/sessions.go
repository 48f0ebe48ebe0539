package replication

import (
	"valkey/frontend/resp"
	"valkey/server/engine"
)

// Sessions is the part of the server that takes over the front ports' client sessions in a failover, as far as the
// replication stream needs it.
type Sessions interface {
	// Expect is called when the primary announces that it may hand its client sessions to this replica. scripts is the
	// primary's script cache, which those sessions may use.
	Expect(scripts [][]byte)
}

const wordSessions = "SESSIONS"

// AnnounceSessions returns the command that makes replicas call Sessions.Expect. It is a REPLCONF GETACK, whose
// argument Valkey and our earlier releases ignore. Here the argument is a SESSIONS command encoded as RESP.
func AnnounceSessions(scripts [][]byte) [][]byte {
	news := resp.AppendCommand(nil, append([][]byte{[]byte(wordSessions)}, scripts...)...)
	return [][]byte{[]byte("REPLCONF"), []byte("GETACK"), news}
}

// expectSessions handles the argument (news) of the primary's REPLCONF GETACK. If AnnounceSessions built it, the
// primary may hand its client sessions to this replica, and Sessions.Expect is called to prepare for them.
func expectSessions(c *engine.Call, news []byte) {
	// The error is ignored: an ordinary GETACK's argument is not a RESP command.
	words, n, _ := new(resp.Parser).Next(news, nil, &resp.Limits{})
	if n == 0 || len(words) == 0 || string(words[0]) != wordSessions {
		return
	}
	if sessions := engine.Feature[Sessions](c.Server); sessions != nil {
		sessions.Expect(words[1:])
	}
}
