package link

import (
	"net"
	"strconv"
	"strings"
)

// ShardCapability is the prefix of the REPLCONF capability by which a strict cluster's node identifies itself. The rest
// is "<node ID>@<host>:<bus port>". It is sent as a capability because every primary accepts unknown capabilities, also
// during a rolling restart.
const ShardCapability = "slot-map="

// ShardNode returns the ShardCapability word for a node. If ip is empty, the primary uses the address of the
// connection.
func ShardNode(id, ip string, busPort int) string {
	return ShardCapability + id + "@" + net.JoinHostPort(ip, strconv.Itoa(busPort))
}

// shardNodeBytesMax is enough for any address.
const shardNodeBytesMax = 400

// ParseShardNode is the reverse of ShardNode. It returns zero values for a malformed word.
func ParseShardNode(word string) (id, ip string, busPort int) {
	id, address, _ := strings.Cut(strings.TrimPrefix(word, ShardCapability), "@")
	ip, number, _ := net.SplitHostPort(address) // On failure number is empty, which ParseUint rejects.
	port, err := strconv.ParseUint(number, 10, 16)
	if err != nil || len(word) > shardNodeBytesMax {
		return "", "", 0
	}
	return id, ip, int(port)
}
