package link

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/subtle"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"sync"
	"time"

	"github.com/xdg-go/scram"

	"valkey/frontend/resp"
)

// Account holds what the callee (the accepting sentinel) knows of the passwords of the user that the dialler names. It
// has none for an unknown user.
type Account struct {
	User string
	// Passwords are the user's passwords that the callee has in plain text.
	Passwords []string
	// Hashes are the user's other passwords, in the form that HashOf returns.
	Hashes []string
}

// Guest is the callee's side of a login (login.go has the protocol).
type Guest struct {
	// Conn is the encrypted connection. Closing it closes the underlying one.
	Conn    net.Conn
	Purpose Purpose
	// Hash is the hash of the password that the dialler has proved, or "" if it has proved none.
	Hash string
	// Failed is set if the dialler tried a password and proved none.
	Failed bool

	ch      *channel
	in      *resp.Reader
	account Account
}

var errProtocol = errors.New("the peer does not follow the login protocol")

// serverConfig returns a TLS configuration with a throwaway self-signed certificate. TLS needs one, but SCRAM does the
// authentication.
var serverConfig = sync.OnceValues(func() (*tls.Config, error) {
	public, private, err := ed25519.GenerateKey(rand.Reader)
	if err != nil {
		return nil, fmt.Errorf("make a key: %w", err)
	}
	template := &x509.Certificate{}
	der, err := x509.CreateCertificate(rand.Reader, template, template, public, private)
	if err != nil {
		return nil, fmt.Errorf("make a certificate: %w", err)
	}
	return &tls.Config{
		MinVersion: tls.VersionTLS13, SessionTicketsDisabled: true,
		Certificates: []tls.Certificate{{Certificate: [][]byte{der}, PrivateKey: private}},
	}, nil
})

// Receive runs the callee's side of a login, on a connection whose PROVE SCRAM has been answered, until the dialler
// names its purpose. The caller must then call Admit or Refuse. Guest.Failed is valid even after an error.
func Receive(conn net.Conn, account Account) (*Guest, error) {
	g := &Guest{account: account}
	config, err := serverConfig()
	if err != nil {
		return g, err
	}
	_ = conn.SetDeadline(time.Now().Add(dialTimeout)) // If the connection is broken, the next call fails.
	if g.ch, err = handshake(tls.Server(conn, config)); err != nil {
		return g, err
	}
	g.Conn, g.in = g.ch, resp.NewReaderSize(io.LimitReader(g.ch, loginBytesMax), readerBytes)
	g.in.Bound(2, loginBytesMax)

	word, argument, err := g.next()
	for _, step := range []string{wordPassword, wordHash, wordAuth} { // Each step may occur at most once, in this order.
		if err == nil && word == step && g.Hash == "" {
			if err = g.try(word, argument); err == nil {
				word, argument, err = g.next()
			}
		}
	}
	if g.Purpose = Purpose(word); err == nil && g.Purpose != ForLog && g.Purpose != ForCommands {
		err = errProtocol
	}
	return g, err
}

// Admit completes the login. From then on the caller owns g.Conn.
func (g *Guest) Admit() error { return errors.Join(g.say("+OK"), g.ch.SetDeadline(time.Time{})) }

// Refuse tells the dialler why it is not admitted.
func (g *Guest) Refuse(why resp.Error) {
	w := resp.Writer{Proto: 2}
	w.Error(string(why))
	_, _ = g.ch.Write(w.Buf) // The connection is closed either way.
}

// try answers one attempt to log in.
func (g *Guest) try(word, argument string) (err error) {
	g.Failed = true
	switch word {
	case wordPassword:
		var password string
		if password, err = g.verify(word, argument, g.account.Passwords); password != "" {
			g.Hash = HashOf(password)
		}
	case wordHash:
		_, err = g.verify(word, argument, g.account.Hashes)
	case wordAuth:
		hash, answer := HashOf(argument), wrongPass
		for _, h := range g.account.Hashes {
			if subtle.ConstantTimeCompare([]byte(h), []byte(hash)) == 1 {
				g.Hash, answer = h, "+OK"
			}
		}
		err = g.say(answer)
	}
	g.Failed = g.Hash == ""
	return err
}

const wrongPass = "-WRONGPASS invalid username-password pair or user is disabled."

// verify runs one SCRAM exchange, and returns the secret that the dialler has proved, or "". There is one conversation
// for each secret; they share salt and nonce, so that the dialler sees one challenge.
func (g *Guest) verify(word, first string, secrets []string) (proved string, err error) {
	if len(secrets) == 0 {
		secrets = []string{rand.Text()} // A random secret makes an unknown user look like a wrong password.
	}
	factors, nonce := scram.KeyFactors{Salt: rand.Text(), Iters: scramIterations}, rand.Text()
	talks := make([]*scram.ServerConversation, len(secrets))
	var challenge string
	for i, secret := range secrets {
		server, err := scram.SHA256.NewServer(func(user string) (scram.StoredCredentials, error) {
			client, err := scramClient(user, word, secret)
			if err != nil || user != g.account.User {
				return scram.StoredCredentials{}, errProtocol
			}
			return client.GetStoredCredentialsWithError(factors)
		})
		if err == nil {
			server = server.WithNonceGenerator(func() string { return nonce })
			talks[i] = server.NewConversationWithChannelBindingRequired(g.ch.binding)
			challenge, err = talks[i].Step(first)
		}
		if err != nil {
			return "", fmt.Errorf("scram: %w", err)
		}
	}
	if err := g.say("+" + challenge); err != nil {
		return "", err
	}
	word, proof, err := g.next()
	if err != nil || word != wordProof {
		return "", errors.Join(err, errProtocol)
	}
	answer := wrongPass
	for i, talk := range talks {
		if signature, err := talk.Step(proof); err == nil && talk.Valid() {
			proved, answer = secrets[i], "+"+signature
		}
	}
	return proved, g.say(answer)
}

// next reads the dialler's next login command, and its argument if it has one.
func (g *Guest) next() (word, argument string, err error) {
	v, err := g.in.Read()
	switch {
	case err != nil:
		return "", "", err
	case len(v.Elems) == 0:
		return "", "", errProtocol
	case len(v.Elems) == 1:
		return v.Elems[0].Str, "", nil
	}
	return v.Elems[0].Str, v.Elems[1].Str, nil
}

func (g *Guest) say(line string) error {
	_, err := io.WriteString(g.ch, line+"\r\n")
	return err
}
