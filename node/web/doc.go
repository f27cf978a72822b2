// Package web serves the web page with which users operate the cluster. Vite builds it from the sources in
// src ("make page"), and the binary embeds the result, which is committed in dist.
//
// The page is an ordinary client of the API. It is the same for all users and contains no secrets, so it can
// be loaded without a login. It loads nothing from other hosts, which its headers enforce.
package web
