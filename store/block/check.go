package block

import "fmt"

// Check verifies a block and returns the first thing found wrong. hash is the function from which its tags derive.
func (k *Block) Check(hash func(key []byte) uint64) error {
	if k.Size() > len(k.b) {
		return fmt.Errorf("block: %d bytes in %d", k.Size(), len(k.b))
	}
	if k.head == wideBytes && k.count < wideCount && k.used <= usedMax {
		return fmt.Errorf("block: a wide head for %d elements, %d bytes", k.count, k.used)
	}
	if at := k.offset(k.count); at != k.Size() {
		return fmt.Errorf("block: the elements end at %d of %d bytes", at, k.Size())
	}
	if k.dense && k.special {
		return fmt.Errorf("block: %d elements are both dense and special", k.count)
	}
	for i := range k.count {
		special := k.hasDeadline(i) || k.keyCode(i) == outerKey || k.valueCode(i) == outerValue
		if special && !k.special && !k.dense {
			return fmt.Errorf("block: element %d is special, the block is not", i)
		}
	}
	for e := range k.Each {
		isNumber := k.dense && k.keyLens()[e.Index] >= numberBit
		if !isNumber && TagOf(hash(e.Key)) != e.Tag {
			return fmt.Errorf("block: element %d, %q: tag %x", e.Index, e.Key, e.Tag)
		}
		if at := k.Find(e.Tag, e.Key); at != e.Index {
			return fmt.Errorf("block: element %d, %q, is found at %d", e.Index, e.Key, at)
		}
	}
	return nil
}
