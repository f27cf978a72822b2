package command_test

import (
	"errors"
	"testing"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/cmd/hedgehog/command/commandtest"
	"hedgehog/exchange/human"
)

func TestSecretWithAStrayByteIsRefused(t *testing.T) {
	const block = "-----BEGIN PRIVATE KEY-----\nAAAA\n-----END PRIVATE KEY-----\n"
	for text, want := range map[string]error{
		"pässword": nil, "p\xe4ssword": human.ErrNotUTF8, "password\xa0\n": human.ErrNotUTF8, "p\x00w\x00": human.ErrNotText,
		"friendlyName: M\xfcller\n" + block: nil, block[:30] + "\xa0" + block[30:]: human.ErrNotUTF8,
	} {
		if _, err := command.ReadText(commandtest.WriteFile(t, "secret.txt", text)); !errors.Is(err, want) {
			t.Errorf("%q: got %v, want %v", text, err, want)
		}
	}
}
