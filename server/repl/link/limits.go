package link

import "time"

const (
	// lineMax is the longest line that a primary may send before the stream begins.
	lineMax = 1024
	// bufferBytes is the size of the buffer that is read into.
	bufferBytes = 64 << 10
	// bufferBusy is the size up to which a buffer doubles when a read has filled it. Each batch costs a write to the
	// AOF, and a command that straddles the buffer's end a copy.
	bufferBusy = 1 << 20
	// readMin is the least room for what is read at once.
	readMin = 16 << 10
	// bufferKept is the largest buffer that stays when a command is done with it.
	bufferKept = 2 << 20
	// batchMax is how many commands are delivered together.
	batchMax = 1024
	// lifePeriod is the time between two signs of life, and between two looks at the clock for a silent primary.
	lifePeriod = time.Second
	// catchUpMax is how long a periodic acknowledgement waits for the stream to be executed, catchUpPoll how often it
	// checks.
	catchUpMax  = lifePeriod / 2
	catchUpPoll = 5 * time.Millisecond
	// ReserveBlock is the size of a block of the reserve, which may exceed its limit by as much.
	ReserveBlock = 16 << 10
	// markBytes is the length of the mark that ends a copy of unknown size.
	markBytes = 40
)
