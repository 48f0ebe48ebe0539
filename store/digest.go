package store

import (
	"crypto/sha1"
	"crypto/subtle"
	"encoding/binary"
)

// Digest is a digest of data, in the algorithm of Valkey's DEBUG DIGEST, so that the digests of both servers are equal
// when their data is. What comes in a certain order is mixed in, what has no order is xored in.
type Digest [sha1.Size]byte

// Xor adds bytes that have no order.
func (d *Digest) Xor(b []byte) {
	h := sha1.Sum(b)
	for i := range d {
		d[i] ^= h[i]
	}
}

// Mix adds bytes that come next.
func (d *Digest) Mix(b []byte) { d.MixSum(sha1.Sum(b)) }

// MixSum is Mix of the bytes whose SHA-1 is given.
func (d *Digest) MixSum(sum Digest) {
	subtle.XORBytes(d[:], d[:], sum[:])
	*d = sha1.Sum(d[:])
}

// MixNumber adds a number that comes next.
func (d *Digest) MixNumber(n uint32) { d.Mix(binary.BigEndian.AppendUint32(nil, n)) }

// XorDigest adds a digest that has no order.
func (d *Digest) XorDigest(o *Digest) { d.Xor(o[:]) }
