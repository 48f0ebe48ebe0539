// Package session is the client-facing part of a server, shared by the data server and the sentinel: who is connected,
// as which user and with which protocol, their open transactions and subscriptions, what they are blocked on, and their
// pending replies.
//
// Client is the state of one connection. Front holds all clients, the state that commands about clients, users and
// pub/sub need, and the dispatch steps that both servers share; the data engine and the sentinel each contain one.
// Those commands are in the subpackages, and take a Call. They know nothing of data: a server whose own call type
// embeds Call wraps them for its command table.
//
// Every field is guarded by the Front's lock, which the data server calls the engine lock. What the network layer owns
// (socket, unsent bytes, query buffer) is reached through Link, whose methods may be called from any goroutine. Start
// reading at Client, then Front.
package session
