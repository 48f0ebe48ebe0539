package textfile

import (
	"encoding/binary"
	"errors"
	"io"
	"strings"
	"testing"
	"testing/iotest"
	"unicode/utf16"
	"unicode/utf8"
)

func utf16Of(order binary.AppendByteOrder, text string) (data []byte) {
	for _, unit := range utf16.Encode([]rune(text)) {
		data = order.AppendUint16(data, unit)
	}
	return data
}

func utf32Of(order binary.AppendByteOrder, text string) (data []byte) {
	for _, c := range text {
		data = order.AppendUint32(data, uint32(c))
	}
	return data
}

func TestEveryEncodingGivesTheSameText(t *testing.T) {
	text := strings.Repeat("set café \"東京 🙂\"\r\n", 1000)
	for name, data := range map[string][]byte{
		"UTF-8": []byte(text), "UTF-8 with a mark": []byte(mark + text),
		"UTF-16LE": utf16Of(binary.LittleEndian, text), "UTF-16LE with a mark": utf16Of(binary.LittleEndian, mark+text),
		"UTF-16BE": utf16Of(binary.BigEndian, text), "UTF-16BE with a mark": utf16Of(binary.BigEndian, mark+text),
		"UTF-32LE": utf32Of(binary.LittleEndian, mark+text), "UTF-32BE": utf32Of(binary.BigEndian, mark+text),
	} {
		if got, err := Decode(data); got != text || err != nil {
			t.Errorf("%s: %.40q, %v", name, got, err)
		}
		slow := NewReader(iotest.OneByteReader(strings.NewReader(string(data))))
		if err := iotest.TestReader(slow, []byte(text)); err != nil {
			t.Errorf("%s, a byte at a time: %.200v", name, err)
		}
	}
}

func TestOtherBytesPassUnchanged(t *testing.T) {
	for _, data := range []string{
		"", "a", "\xff", "\xef\xbb", "caf\xe9", "a\x00b", "x" + mark, "*1\r\n$2\r\n\xff\xfe\r\n",
	} {
		if got, err := Decode([]byte(data)); got != data || err != nil {
			t.Errorf("%q becomes %q, %v", data, got, err)
		}
	}
}

func TestDamagedTextIsRefused(t *testing.T) {
	for _, data := range []string{
		"\xff\xfea\x00b", "\xff\xfe\x00\xd8", "\xff\xfe\x00\xd8a\x00", "\x00\x00\xfe\xff\xff\xff\xff\xff",
	} {
		if got, err := Decode([]byte(data)); err == nil || !strings.Contains(err.Error(), "save it as UTF-8") {
			t.Errorf("%q becomes %q, %v", data, got, err)
		}
	}
}

// stalled is a reader that fails the test if it is read. It stands for a peer that waits for the answer to its line.
type stalled struct{ t *testing.T }

func (s stalled) Read([]byte) (int, error) {
	s.t.Error("the reader waits for more than a line")
	return 0, io.EOF
}

func TestReaderDoesNotWaitBeyondALine(t *testing.T) {
	for _, line := range []string{"\n", "a\n", "ping\n"} {
		got := make([]byte, 100)
		n, err := NewReader(io.MultiReader(strings.NewReader(line), stalled{t})).Read(got)
		if string(got[:n]) != line || err != nil {
			t.Errorf("%q: %q, %v", line, got[:n], err)
		}
	}
}

func TestAnErrorDuringDetectionIsKept(t *testing.T) {
	got, err := io.ReadAll(NewReader(iotest.TimeoutReader(iotest.OneByteReader(strings.NewReader("ab")))))
	if string(got) != "a" || !errors.Is(err, iotest.ErrTimeout) {
		t.Errorf("%q, %v", got, err)
	}
}

func TestSuspect(t *testing.T) {
	for line, want := range map[string]string{
		"a\u00a0b": "no-break space (U+00A0)", "a\xa0b": "no-break space", "“a”": "typographic quote",
		"a\u200b": "hidden character (U+200B)", "a\u3000b": "Unicode space", "a–b": "dash", "a\rb": "carriage return",
		"voilà\tcaf\xe9 東京": "",
	} {
		if got := Suspect(line); !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("%q: %q, want %q", line, got, want)
		}
	}
}

func FuzzDecode(f *testing.F) {
	f.Add("port 1\n🙂")
	f.Add("\xff\xfe\x00\xd8")
	f.Fuzz(func(t *testing.T, text string) {
		_, _ = Decode([]byte(text)) // must not panic
		if !utf8.ValidString(text) || strings.HasPrefix(text, "\x00") {
			return
		}
		if got, err := Decode(utf16Of(binary.LittleEndian, mark+text)); got != text || err != nil {
			t.Fatalf("%q comes back as %q, %v", text, got, err)
		}
	})
}
