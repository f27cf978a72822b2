// Package strategy has the commands of "hedgehog strategy", which list the strategies, and convert, check and
// store those that users write.
package strategy
