package bloom

import (
	"errors"

	"valkey/frontend/resp"
	"valkey/store/bloom"
)

const (
	errOption          = resp.Error("ERROR")
	errUnknownArgument = resp.Error("ERR unknown argument received")
	errNotFound        = resp.Error("ERR not found")
	errExists          = resp.Error("ERR item exists")
	errBusyKey         = resp.Error("BUSYKEY Target key name already exists.")
	errInfoField       = resp.Error("ERR invalid information value")

	errSeed            = resp.Error("ERR invalid seed")
	errExpansion       = resp.Error("ERR bad expansion")
	errCapacity        = resp.Error("ERR bad capacity")
	errCapacityZero    = resp.Error("ERR (capacity should be larger than 0)")
	errRate            = resp.Error("ERR bad error rate")
	errRateRange       = resp.Error("ERR (0 < error rate range < 1)")
	errTightening      = resp.Error("ERR bad tightening ratio")
	errTighteningRange = resp.Error("ERR (0 < tightening ratio range < 1)")

	errFull     = resp.Error("ERR non scaling filter is full")
	errRateZero = resp.Error("ERR false positive degrades to 0 on scale out")
	errFilters  = resp.Error("ERR bloom object reached max number of filters")
	errSize     = resp.Error("ERR operation exceeds bloom object memory limit")

	errGoalFixed    = resp.Error("ERR cannot use NONSCALING and VALIDATESCALETO options together")
	errGoalSize     = resp.Error("ERR provided VALIDATESCALETO causes bloom object to exceed memory limit")
	errGoalRateZero = resp.Error("ERR provided VALIDATESCALETO causes false positive to degrade to 0")

	errDump        = resp.Error("ERR bloom object decoding failed")
	errDumpVersion = resp.Error("ERR bloom object decoding failed. Unsupported version")
)

// growthError converts the error from adding a filter to a full Bloom value into the reply for the client.
func growthError(err error) error {
	switch {
	case errors.Is(err, bloom.ErrFull):
		return errFull
	case errors.Is(err, bloom.ErrRateZero):
		return errRateZero
	case errors.Is(err, bloom.ErrFilters):
		return errFilters
	}
	return errCapacity
}

// goalError is the reply to a VALIDATESCALETO that cannot be reached.
func goalError(err error) error {
	switch {
	case errors.Is(err, bloom.ErrSize):
		return errGoalSize
	case errors.Is(err, bloom.ErrRateZero):
		return errGoalRateZero
	}
	return growthError(err)
}

// dumpError converts the error from parsing the payload of BF.LOAD into the reply for the client.
func dumpError(err error) error {
	switch {
	case errors.Is(err, bloom.ErrVersion):
		return errDumpVersion
	case errors.Is(err, bloom.ErrRate):
		return errRateRange
	}
	return errDump
}
