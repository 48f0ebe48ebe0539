package link

import "time"

const (
	// lineMax is the longest line that a primary may send before the stream begins. It fits any in-sync set.
	lineMax = 32 << 10
	// bufferBytes is the initial size of the read buffer.
	bufferBytes = 64 << 10
	// bufferBusy is the size up to which the buffer doubles when a read has filled it. Larger reads pay off, since each
	// batch costs a write to the AOF, and a command that straddles the buffer's end costs a copy.
	bufferBusy = 1 << 20
	// readMin is the least free space in the buffer for a read.
	readMin = 16 << 10
	// bufferKept is the largest buffer that is kept once its commands have been consumed.
	bufferKept = 2 << 20
	// batchMax is the most commands in one Batch.
	batchMax = 1024
	// lifePeriod is the interval between keepalives or acknowledgements, and between checks for a silent primary.
	lifePeriod = time.Second
	// catchUpMax is how long a periodic acknowledgement waits for the received commands to be executed. catchUpPoll is how
	// often it checks.
	catchUpMax  = lifePeriod / 2
	catchUpPoll = 5 * time.Millisecond
	// ReserveBlock is the block size of the reserve, the buffer for the stream during a dual-channel sync. The reserve may
	// exceed its limit by one block.
	ReserveBlock = 16 << 10
	// markBytes is the length of the EOF mark, which ends a snapshot of unknown size.
	markBytes = 40
)
