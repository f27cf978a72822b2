// Package previews computes what settings and positions lead to, for the forms of the web UI. It changes nothing.
package previews
