// Package service defines how the packages of app answer a request: with which errors, and how a list is collected from all
// nodes, searched and cut into pages. Package httpapi maps the errors to status codes.
//
// It knows no subject. Code that several packages need belongs in the one that has its subject.
package service
