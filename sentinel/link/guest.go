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

// Account is what a callee has of the passwords of the user that a dialler names. It is empty for an unknown user.
type Account struct {
	User      string
	Passwords []string // those that the callee knows itself
	Hashes    []string // of the others, as HashOf gives them
}

// Guest is the callee's side of a login (login.go has the protocol).
type Guest struct {
	Conn    net.Conn // encrypted; closing it closes the connection beneath
	Purpose Purpose
	Hash    string // of the password that the dialler knows; empty if it has proved none
	Failed  bool   // it has tried a password, and has proved none

	ch      *channel
	in      *resp.Reader
	account Account
}

var errProtocol = errors.New("the peer does not follow the login protocol")

// serverConfig holds a certificate of this process that certifies nothing: TLS needs one, and SCRAM authenticates.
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

// Receive runs a login on a connection whose PROVE SCRAM was answered, up to where the dialler names its purpose. The
// caller then calls Admit or Refuse. Failed is meaningful after an error too.
func Receive(conn net.Conn, account Account) (*Guest, error) {
	g := &Guest{account: account}
	config, err := serverConfig()
	if err != nil {
		return g, err
	}
	_ = conn.SetDeadline(time.Now().Add(dialTimeout)) // a broken connection says so at the next call
	if g.ch, err = handshake(tls.Server(conn, config)); err != nil {
		return g, err
	}
	g.Conn, g.in = g.ch, resp.NewReaderSize(io.LimitReader(g.ch, loginBytesMax), readerBytes)
	g.in.Bound(2, loginBytesMax)

	word, argument, err := g.next()
	for _, step := range []string{wordPassword, wordHash, wordAuth} { // each at most once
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

// Admit ends the login: Conn is the caller's from here on.
func (g *Guest) Admit() error { return errors.Join(g.say("+OK"), g.ch.SetDeadline(time.Time{})) }

// Refuse tells the dialler why it is not admitted.
func (g *Guest) Refuse(why resp.Error) {
	w := resp.Writer{Proto: 2}
	w.Error(string(why))
	_, _ = g.ch.Write(w.Buf) // the connection ends either way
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
		secrets = []string{rand.Text()} // an unknown user looks like a wrong password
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

// next reads a word and its argument, if it has one.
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
