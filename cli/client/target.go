package client

import (
	"cmp"
	"net"
	"os"
	"strconv"
	"strings"
	"time"

	"valkey/cli/options"
	"valkey/frontend/certs"
)

// Target holds a server's address, with the credentials and transport settings for connecting to it.
type Target struct {
	Host string
	Port int
	// Socket is the path of a Unix socket. If set, it overrides Host and Port.
	Socket string

	// User is empty for the default user.
	User     string
	Password string
	// Auth reports that a password was given, even an empty one.
	Auth bool
	DB   int

	TLS      bool
	Certs    certs.Settings
	SNI      string
	Insecure bool

	// Timeout limits connecting and the TLS handshake. 0 leaves it to the operating system.
	Timeout time.Duration
	// Network is "tcp", or "tcp4" or "tcp6" to prefer one IP family.
	Network string
	MPTCP   bool

	// hostGiven, portGiven and userGiven record that an option set the field, so the environment must not override it.
	hostGiven, portGiven, userGiven bool
}

// Local returns the default target, 127.0.0.1:6379.
func Local() Target { return Target{Host: "127.0.0.1", Port: 6379, Network: "tcp"} }

// Errors in the connection options of a command line.
var (
	ErrPort   = options.Message("Invalid server port.")
	ErrMPTCP  = options.Message("Options --mptcp is only supported by TCP.")
	errScheme = options.Message("Invalid URI scheme")
	errShort  = options.Message("Incomplete URI encoding")
	errHex    = options.Message("Illegal character in URI encoding")
)

const portMax = 65535

// Address is host:port, or the path of the socket.
func (t *Target) Address() string {
	if t.Socket != "" {
		return t.Socket
	}
	return net.JoinHostPort(t.Host, strconv.Itoa(t.Port))
}

// SplitAddress splits host:port. An IPv6 address may be in brackets, or bare as servers write it. The port is 0 if
// there is none.
func SplitAddress(address string) (host string, port int) {
	host, digits, hasPort := strings.CutLast(address, ":")
	if !hasPort {
		return address, 0
	}
	return strings.Trim(host, "[]"), options.Atoi(digits)
}

// ReadEnvironment takes the password from the environment, unless one is already set. Unlike an option, a variable does
// not show in the process list.
func (t *Target) ReadEnvironment() {
	for _, name := range []string{"VALKEYCLI_AUTH", "REDISCLI_AUTH"} {
		if password, ok := os.LookupEnv(name); ok && !t.Auth {
			t.Password, t.Auth = password, true
		}
	}
}

// ReadUser takes the user name from the environment, if there is a password and no option has named a user.
func (t *Target) ReadUser() {
	if t.Auth && !t.userGiven {
		t.User = os.Getenv("VALKEYCLI_USER")
	}
}

// ReadDefaults takes the host and the port from the environment, unless an option has given them. It runs after the
// options, and only if the program is going to connect to the target.
func (t *Target) ReadDefaults() error {
	if !t.hostGiven {
		t.Host = cmp.Or(os.Getenv("VALKEYCLI_HOST"), t.Host)
	}
	port := os.Getenv("VALKEYCLI_PORT")
	// Kubernetes and Docker set NAME_PORT to a URL for every service called NAME, which is not meant for this program.
	stray := t.hostGiven && strings.Contains(port, "://")
	if port == "" || stray || t.portGiven || t.Socket != "" {
		return nil
	}
	if t.setPort(port) != nil {
		return options.Sayf("VALKEYCLI_PORT is %q, which is not a port. Unset it, or give -p.", port)
	}
	return nil
}

// ParseURI reads valkey://user:password@host:port/db, where all but the scheme may be missing; valkeys asks for TLS.
// The names redis and rediss mean the same.
func (t *Target) ParseURI(uri string) (err error) {
	scheme, rest, ok := strings.Cut(uri, "://")
	switch strings.ToLower(scheme) {
	case "valkey", "redis":
	case "valkeys", "rediss":
		t.TLS = true
	default:
		ok = false
	}
	if !ok {
		return errScheme
	}
	if who, where, ok := strings.Cut(rest, "@"); ok {
		rest = where
		if user, password, ok := strings.Cut(who, ":"); ok {
			if t.User, err = unescape(user); err != nil {
				return err
			}
			who, t.userGiven = password, t.User != ""
		}
		if t.Password, err = unescape(who); err != nil {
			return err
		}
		t.Auth = true
	}
	host, db, ok := strings.Cut(rest, "/")
	if ok && db != "" {
		t.DB = options.Atoi(db)
	}
	port := ""
	if inner, isV6 := strings.CutPrefix(host, "["); isV6 {
		host, port, _ = strings.Cut(inner, "]")
		port = strings.TrimPrefix(port, ":")
	} else {
		host, port, _ = strings.Cut(host, ":")
	}
	if host != "" {
		t.Host, t.hostGiven = host, true
	}
	if port != "" {
		return t.setPort(port)
	}
	return nil
}

func (t *Target) setPort(value string) error {
	t.Port, t.portGiven = options.Atoi(value), true
	if t.Port < 0 || t.Port > portMax || t.Port == 0 && value != "0" {
		return ErrPort
	}
	return nil
}

// unescape decodes percent escapes such as %41. A plus sign is left as it is.
func unescape(s string) (string, error) {
	var b strings.Builder
	for i := 0; i < len(s); i++ {
		if s[i] != '%' {
			b.WriteByte(s[i])
			continue
		}
		if i+2 >= len(s) {
			return "", errShort
		}
		code, err := strconv.ParseUint(s[i+1:i+3], 16, 8)
		if err != nil {
			return "", errHex
		}
		b.WriteByte(byte(code))
		i += 2
	}
	return b.String(), nil
}

// Options returns the connection and TLS options for a program with settings of type T. Its argument is an accessor for
// the Target within those settings.
func Options[T any](of func(*T) *Target) options.Table[T] {
	text := func(field func(*Target) *string) func(*T, string) error {
		return options.Text(func(s *T) *string { return field(of(s)) })
	}
	turn := func(set func(*Target)) func(*T, string) error {
		return options.Switch(func(s *T) { set(of(s)) })
	}
	password := func(s *T, value string) error {
		of(s).Password, of(s).Auth = Hide(value), true
		return nil
	}
	return options.Table[T]{
		{Text: "Server"},
		{Names: "-h", Value: "<host>", Text: "Host name or address of the server (127.0.0.1).",
			Set: func(s *T, value string) error { of(s).Host, of(s).hostGiven = value, true; return nil }},
		{Names: "-p", Value: "<port>", Text: "Port of the server (6379).",
			Set: func(s *T, value string) error { return of(s).setPort(value) }},
		{Names: "-s", Value: "<socket>", Text: "Unix socket to connect to, instead of host and port.",
			Set: text(func(t *Target) *string { return &t.Socket })},
		{Names: "-u", Value: "<uri>", Text: "Server URI: valkey://user:password@host:port/db. Every part after // is " +
			"optional; valkeys:// uses TLS.", Set: func(s *T, value string) error {
			if strings.Contains(value, "@") {
				value = Hide(value)
			}
			return of(s).ParseURI(value)
		}},
		{Names: "-a --pass", Value: "<password>", Text: "Password. The environment variable VALKEYCLI_AUTH is safer: " +
			"other users can read command lines, if only for a moment.", Set: password},
		{Names: "--user", Value: "<name>", Text: "User name to log in with; needs a password.",
			Set: func(s *T, value string) error { of(s).User, of(s).userGiven = value, true; return nil }},
		{Names: "--mptcp", Text: "Use multipath TCP.", Set: turn(func(t *Target) { t.MPTCP = true })},

		{Text: "TLS"},
		{Names: "--tls", Text: "Encrypt the connection.", Set: turn(func(t *Target) { t.TLS = true })},
		{Names: "--cacert", Value: "<file>", Text: "CA certificates to trust instead of the system's.",
			Set: text(func(t *Target) *string { return &t.Certs.CAFile })},
		{Names: "--cacertdir", Value: "<dir>", Text: "Directory of CA certificates to trust.",
			Set: text(func(t *Target) *string { return &t.Certs.CADir })},
		{Names: "--cert", Value: "<file>", Text: "Client certificate.",
			Set: text(func(t *Target) *string { return &t.Certs.Cert })},
		{Names: "--key", Value: "<file>", Text: "Private key of the client certificate.",
			Set: text(func(t *Target) *string { return &t.Certs.Key })},
		{Names: "--sni", Value: "<host>", Text: "Server name to send (SNI).",
			Set: text(func(t *Target) *string { return &t.SNI })},
		{Names: "--insecure", Text: "Do not verify the server's certificate.",
			Set: turn(func(t *Target) { t.Insecure = true })},
		{Names: "--tls-ciphers", Value: "<list>", Text: "Cipher suites for TLS 1.2, as an OpenSSL cipher list.",
			Set: text(func(t *Target) *string { return &t.Certs.Ciphers })},
		{Names: "--tls-ciphersuites", Value: "<list>", Text: "Cipher suites for TLS 1.3, separated by colons.",
			Set: text(func(t *Target) *string { return &t.Certs.Ciphersuites })},
	}
}
