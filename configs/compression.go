package configs

// Rdbcompression is how snapshots are compressed.
type Rdbcompression int

// The values of Rdbcompression. Yes and LZF are the same.
const (
	RdbcompressionNo Rdbcompression = iota
	RdbcompressionYes
	RdbcompressionLZF
	RdbcompressionLZ4
	RdbcompressionZstd
)

var rdbcompressionNames = []string{"no", "yes", "lzf", "lz4", "zstd"}

// String is the word that the configuration uses.
func (v Rdbcompression) String() string { return enumName(rdbcompressionNames, v) }

// On reports whether individual strings are compressed where no codec compresses the whole payload, as in the reply to
// DUMP.
func (v Rdbcompression) On() bool { return v != RdbcompressionNo }

// ReplCompression is the best codec that a replication link may use.
type ReplCompression int

// The values of ReplCompression. Yes and LZ4 are the same.
const (
	ReplCompressionNo ReplCompression = iota
	ReplCompressionYes
	ReplCompressionLZ4
	ReplCompressionZstd
)

var replCompressionNames = []string{"no", "yes", "lz4", "zstd"}

// String is the word that the configuration uses.
func (v ReplCompression) String() string { return enumName(replCompressionNames, v) }

// Codecs returns the codecs that the value allows, as REPLCONF capa names them.
func (v ReplCompression) Codecs() []string {
	switch v {
	case ReplCompressionNo:
		return nil
	case ReplCompressionZstd:
		return []string{"lz4", "zstd"}
	default:
		return []string{"lz4"}
	}
}
