package ha

import (
	"io"
	"net"
	"net/http"
	"strconv"

	"valkey/testenv"
)

// httpOffset is the distance from a node's port to its http-port, if Options.Port is set.
const httpOffset = 2000

// serveHTTP gives each node an http-port. ports are the nodes' main ports, in the order of All.
func (f *Fleet) serveHTTP(ports []int) error {
	near, err := f.Options.portsNear(httpOffset, ports...)
	if err != nil {
		return err
	}
	for i, n := range f.All()[:len(ports)] {
		port := strconv.Itoa(near[i])
		n.HTTP = net.JoinHostPort("127.0.0.1", port)
		if err := f.Configure(n, "http-port "+port); err != nil {
			return err
		}
	}
	return nil
}

// Get asks for a URL. The status is 0 if there is no answer, and the body then says why.
func Get(url string) (status int, body string) {
	client := http.Client{Timeout: testenv.Patience}
	r, err := client.Get(url)
	if err != nil {
		return 0, err.Error()
	}
	defer r.Body.Close() //nolint:errcheck // it has been read
	text, err := io.ReadAll(r.Body)
	if err != nil {
		return 0, err.Error()
	}
	return r.StatusCode, string(text)
}

// URL returns the URL of path on the node's http-port.
func (n *Node) URL(path string) string { return "http://" + n.HTTP + path }
