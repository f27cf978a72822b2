// Package admin changes the cluster's members, assignments and tokens, and shows its events and audit log.
//
// It decides where a symbol runs and who may give commands. What is traded belongs in package control.
package admin
