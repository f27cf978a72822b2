// Package human reads values as people type them, and formats values for people: numbers, percentages,
// durations, times, lists, symbols, paths and text files. Flags, the configuration file and the API all
// use it; docs/reference/configuration.md#numbers-times-and-other-values lists the forms.
//
// Spaces around a value mean nothing. Text with two meanings, such as 1,000 or 01/02/2024, is an error.
// Errors say what is wanted. They do not repeat the text: the caller names it, and where it is from.
package human
