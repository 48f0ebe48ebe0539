package store

import (
	"crypto/sha1"
	"crypto/subtle"
	"encoding/binary"
)

// Digest is a checksum of data, computed like Valkey's DEBUG DIGEST so that both servers give equal digests for equal
// data. Ordered items are added with Mix, and unordered items with Xor.
type Digest [sha1.Size]byte

// Xor adds b to the digest, so that the order of such additions does not matter.
func (d *Digest) Xor(b []byte) {
	h := sha1.Sum(b)
	for i := range d {
		d[i] ^= h[i]
	}
}

// Mix adds b to the digest as the next item of an ordered sequence.
func (d *Digest) Mix(b []byte) { d.MixSum(sha1.Sum(b)) }

// MixSum is Mix of the bytes whose SHA-1 is given.
func (d *Digest) MixSum(sum Digest) {
	subtle.XORBytes(d[:], d[:], sum[:])
	*d = sha1.Sum(d[:])
}

// MixNumber is Mix of n as four big-endian bytes.
func (d *Digest) MixNumber(n uint32) { d.Mix(binary.BigEndian.AppendUint32(nil, n)) }

// XorDigest is Xor of the bytes of another digest.
func (d *Digest) XorDigest(o *Digest) { d.Xor(o[:]) }
