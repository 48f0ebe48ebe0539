package sentinel

import (
	"fmt"
	"strconv"

	"valkey/quorum"
)

// versionsToldMax is how many sentinels of other versions CKQUORUM names.
const versionsToldMax = 5

// sayVersions is what CKQUORUM adds about sentinels of other versions.
func sayVersions(others []quorum.PeerVersion) (text string) {
	for i, v := range others {
		if i == versionsToldMax {
			return text + fmt.Sprintf(". %d more Sentinels speak other versions", len(others)-i)
		}
		quoted := strconv.Quote(v.Addr) // a peer chooses it, and a status reply ends at a line break
		text += fmt.Sprintf(". Sentinel %s %s", quoted[1:len(quoted)-1], v)
	}
	return text
}
