package session

import "strings"

// SentinelID is the beginning of the id of the sentinel whose command connection this is, "" for other clients.
// Sentinels, ours and Valkey's, name that connection sentinel-<8 characters of the id>-cmd. Any client can take such a
// name, so it must grant nothing.
func (c *Client) SentinelID() string {
	rest, prefixed := strings.CutPrefix(c.Name, "sentinel-")
	if id, suffixed := strings.CutSuffix(rest, "-cmd"); prefixed && suffixed && len(id) == 8 {
		return id
	}
	return ""
}
