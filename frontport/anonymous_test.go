package frontport

import "testing"

func TestOnlyAWholeRequestProvesThatAClientSkipsTheLogin(t *testing.T) {
	t.Parallel()
	for first, want := range map[string]bool{
		"PING\r\n":                         false,
		"*2\r\n$3\r\nGET\r\n$1\r\na\r\n":   true,
		"HELLO 3\r\n":                      true,
		"hello 3 auth default p\r\n":       false,
		"AUTH default p\r\nGET a\r\n":      false,
		"*3\r\n":                           false,
		"QUIT\r\n":                         false,
		"\x16\x03\x01 a TLS handshake\r\n": false,
	} {
		if skipsLogin([]byte(first)) != want {
			t.Errorf("%q: want %t", first, want)
		}
	}
}
