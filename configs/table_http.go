package configs

func httpTopic() topic {
	return topic{title: "HTTP", rows: []Directive{
		{Name: "http-port", Flags: Own | Immutable, kind: number{0, 0, portMax, plain},
			Doc: "Port for read-only HTTP: health checks, metrics and, on a sentinel, the live page. 0 disables it."},
		{Name: "http-bind", Flags: Own | Immutable | MultiArg, kind: addresses{[]string{"127.0.0.1", "-::1"}},
			Doc: "Addresses for HTTP, written like those of bind. Unless all are loopback, everything but the " +
				"health checks needs http-token."},
		{Name: "http-token", Flags: Own | Sensitive, kind: text{unset: true, check: checkToken},
			Doc: "Secret that HTTP requests other than health checks must carry, as a bearer token or as the " +
				"password of basic authentication."},
		{Name: "http-tls", Flags: Own | Immutable, kind: yesno{},
			Doc: "Serve HTTPS on http-port, with tls-cert-file and tls-key-file. Clients need no certificate."},
	}}
}

// checkToken accepts only tokens that every client can put in an HTTP header unchanged.
func checkToken(s string) error {
	for _, c := range []byte(s) {
		if c <= ' ' || c > '~' {
			return refusal("http-token must consist of printable ASCII characters, without spaces")
		}
	}
	return nil
}
