package offheap

import "testing"

func TestItemsSurviveGrowth(t *testing.T) {
	var a Array[[3]uint32]
	defer a.Free()
	const n = (hugeBytesMin/2 + hugePageBytes) / 12
	for i := range uint32(n) {
		if err := a.Extend(int(i) + 1); err != nil || a.Items[i] != [3]uint32{} {
			t.Fatal(err, a.Items[i])
		}
		a.Items[i] = [3]uint32{i, 1, ^i}
	}
	a.Truncate(n / 2)
	if released := a.Items[:n][n-1]; released != [3]uint32{} {
		t.Errorf("the last page was kept: %v", released)
	}
	for i, item := range a.Items {
		if item != [3]uint32{uint32(i), 1, ^uint32(i)} {
			t.Fatalf("item %d is %v", i, item)
		}
	}
	if a.Bytes() != n/2*12 || a.mapping == nil {
		t.Errorf("%d bytes, mapping of %d", a.Bytes(), len(a.mapping))
	}
	a.Truncate(0)
	if a.mapping != nil {
		t.Error("an emptied array keeps its pages")
	}
}

func TestRefusedGrowthKeepsItems(t *testing.T) {
	var a Array[byte]
	defer a.Free()
	if err := a.Extend(mappedBytesMin); err != nil {
		t.Fatal(err)
	}
	a.Items[mappedBytesMin-1] = 7
	if a.Reserve(1<<60) == nil {
		t.Fatal("an exabyte was granted")
	}
	if len(a.Items) != mappedBytesMin || a.Items[mappedBytesMin-1] != 7 {
		t.Error("the items changed")
	}
}
