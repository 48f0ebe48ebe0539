package slotmap

import (
	"fmt"

	"valkey/frontend/resp"
)

// Error replies that Valkey does not have.
const (
	errOtherCluster = resp.Error("ERR The source is a shard of another cluster")
	errOtherTarget  = resp.Error("ERR The slots are offered to another shard")
)

func errUnsettled(n int) resp.Error {
	return resp.Error(fmt.Sprintf("TRYAGAIN The outcome of an earlier move of slot %d is not known yet", n))
}

func errOutdatedSource(n int) resp.Error {
	return resp.Error(fmt.Sprintf("ERR The target has a newer version of slot %d than the source", n))
}

func errClaimTooLow(n int, version uint64) resp.Error {
	return resp.Error(fmt.Sprintf("ERR Slot %d has version %d here, and a claim must be above that", n, version))
}
