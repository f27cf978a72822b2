// Package auditlog defines audit log entries, which record each change and its author. It does no I/O.
//
// The API, the webhook port and the Telegram bot name the author in a request's context (WithAuthor). Every replicated
// command that is proposed with this context carries the author. Each node compares the state before and after such a
// command (Compare), and stores the entry in the command's own transaction. Requests that act outside of the replicated
// state, such as manual orders, commit their entry separately.
package auditlog
