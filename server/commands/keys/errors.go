package keys

import "valkey/frontend/resp"

// Error replies of the commands in this package.
const (
	errSwapInCluster = resp.Error("ERR SWAPDB is not allowed in cluster mode")

	errMigrateKeys = resp.Error(
		"ERR When using MIGRATE KEYS option, the key argument must be set to the empty string")
	errFirstDB  = resp.Error("ERR invalid first DB index")
	errSecondDB = resp.Error("ERR invalid second DB index")
	errLFU      = resp.Error("ERR An LFU maxmemory policy is selected, idle time not tracked. Please note that when " +
		"switching between policies at runtime LRU and LFU data will take some time to adjust.")
	errNoLFU = resp.Error("ERR An LFU maxmemory policy is not selected, access frequency not tracked. Please note that " +
		"when switching between policies at runtime LRU and LFU data will take some time to adjust.")
	errBusyKey     = resp.Error("BUSYKEY Target key name already exists.")
	errRestoreTTL  = resp.Error("ERR Invalid TTL value, must be >= 0")
	errRestoreIdle = resp.Error("ERR Invalid IDLETIME value, must be >= 0")
	errRestoreFreq = resp.Error("ERR Invalid FREQ value, must be >= 0 and <= 255")
	errPayloadData = resp.Error("ERR Bad data format")
)
