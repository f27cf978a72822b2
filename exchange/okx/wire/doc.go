// Package wire has the parts of OKX's protocol (API v5) that the client and the simulated exchange share:
// signatures, error codes and the types of payloads.
//
// OKX writes all values as strings, and missing ones as "". The types keep them so: their readers validate them.
// Times are milliseconds since the Unix epoch.
package wire
