package token

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/exchange"
	"hedgehog/node/api"
	"hedgehog/node/api/access"
)

// Command returns "hedgehog token".
func Command() *cli.Command {
	return &cli.Command{
		Name:  "token",
		Usage: "manage access tokens",
		Description: "As long as there are no tokens, anyone on a node's machine can control the cluster, and\n" +
			"nobody else has access. With the first token, which must have the role admin, every node\n" +
			"requires one:\n\n" +
			"  hedgehog token create root --role admin --out root.token\n" +
			"  export HEDGEHOG_TOKEN_FILE=$PWD/root.token\n" +
			"  hedgehog status\n\n" +
			"If the last admin token is lost, restart one node with --revoke-tokens, which revokes all\n" +
			"tokens. Then create another on its server, and enter it in setup if you use that:\n\n" +
			"  hedgehog node --revoke-tokens\n" +
			"  hedgehog token create admin --role admin --token-file=\n" +
			"  hedgehog setup\n\n" +
			"With the Debian package, use sudo, and restart the node like this:\n\n" +
			"  systemctl set-environment HEDGEHOG_ONCE=--revoke-tokens\n" +
			"  systemctl restart hedgehog\n" +
			"  systemctl unset-environment HEDGEHOG_ONCE",
		Subcommands: []*cli.Command{createCommand(), listCommand(), revokeCommand()},
	}
}

func createCommand() *cli.Command {
	return &cli.Command{
		Name: "create", Usage: "create a token", ArgsUsage: "NAME",
		Description: "The token is shown only once: the cluster stores its hash. The role read allows viewing\n" +
			"everything, trade also switching symbols on and off and changing their settings, admin also\n" +
			"managing the cluster and its tokens. Examples:\n\n" +
			"  hedgehog token create root --role admin --out root.token\n" +
			"  hedgehog token create metrics --role read\n" +
			"  hedgehog token create guest --role trade --expires 30d",
		Flags: command.ClientFlags(
			&cli.StringFlag{Name: "role", Usage: "give the token the `ROLE` read, trade or admin"},
			&cli.StringFlag{Name: "expires", Usage: "expire after `TIME`, such as 30d or 12h", DefaultText: "never"},
			&cli.StringFlag{Name: "out", Usage: "write it to a new `FILE` that only you can read", DefaultText: "standard output"},
		),
		Action: createToken,
	}
}

func createToken(c *cli.Context) error {
	request := api.NewToken{Role: c.String("role")}
	var err error
	if request.Name, err = requireName(c); err != nil {
		return err
	}
	if _, err := access.ParseRole(request.Role); err != nil {
		return command.UsageErrorf(c, "--role: %v", err)
	}
	if text := c.String("expires"); c.IsSet("expires") {
		age, ok := command.ParseAge(text)
		if !ok {
			return command.UsageErrorf(c, "--expires %q: want a time such as 30d", text)
		}
		request.ExpiresUS = exchange.MicrosOf(time.Now().Add(age))
	}
	node, err := command.Client(c)
	if err != nil {
		return err
	}
	keep := func(string) error { return nil }
	if path := c.String("out"); c.IsSet("out") {
		// Create the file first, so that no token is created and then lost.
		file, err := command.CreateSecretFile(path)
		if err != nil {
			return err
		}
		kept := false
		defer func() {
			if !kept {
				_ = errors.Join(file.Close(), os.Remove(path)) // it is empty
			}
		}()
		keep = func(secret string) error {
			_, err := fmt.Fprintln(file, secret)
			if err = errors.Join(err, file.Sync(), file.Close()); err != nil {
				return fmt.Errorf("--out %s: %w: revoke the token and create another one", path, err)
			}
			kept = true
			return nil
		}
	}
	made, err := node.CreateToken(c.Context, request)
	if err != nil {
		return err
	}
	if err := keep(made.Secret); err != nil {
		return err
	}
	if c.IsSet("out") {
		path, err := filepath.Abs(c.String("out"))
		if err != nil {
			return err
		}
		return command.Print(c, made.Token, func(w io.Writer) {
			fmt.Fprintf(w, "token %s with the role %s written to %s; to use it:\n  export HEDGEHOG_TOKEN_FILE=%[3]s\n", made.Name, made.Role, path)
		})
	}
	return command.Print(c, made, func(w io.Writer) { fmt.Fprintln(w, made.Secret) })
}

func listCommand() *cli.Command {
	return &cli.Command{
		Name: "list", Usage: "list the tokens", Flags: command.ClientFlags(),
		Description: "The list has names, roles and dates, not the tokens themselves. Example:\n\n  hedgehog token list",
		Action: func(c *cli.Context) error {
			if err := command.NoArguments(c); err != nil {
				return err
			}
			node, err := command.Client(c)
			if err != nil {
				return err
			}
			tokens, err := node.Tokens(c.Context)
			if err != nil {
				return err
			}
			return command.Print(c, tokens, func(w io.Writer) {
				if len(tokens) == 0 {
					fmt.Fprintln(w, "no tokens: anyone on a node's machine can control the bot; to require a login: hedgehog token create NAME --role admin")
					return
				}
				command.Row(w, "NAME", "ROLE", "CREATED", "EXPIRES")
				for _, t := range tokens {
					command.Row(w, t.Name, t.Role, command.FormatTime(t.CreatedUS, command.Zone(c)), command.FormatTime(t.ExpiresUS, command.Zone(c)))
				}
			})
		},
	}
}

func revokeCommand() *cli.Command {
	return &cli.Command{
		Name: "revoke", Usage: "revoke a token", ArgsUsage: "NAME", Flags: command.ClientFlags(),
		Description: "Every node refuses it from now on, and closes open connections that use it. Example:\n\n" +
			"  hedgehog token revoke guest",
		Action: func(c *cli.Context) error {
			name, err := requireName(c)
			if err != nil {
				return err
			}
			node, err := command.Client(c)
			if err != nil {
				return err
			}
			if err := node.RevokeToken(c.Context, name); err != nil {
				return err
			}
			return command.Print(c, map[string]string{"revoked": name}, func(w io.Writer) { fmt.Fprintf(w, "token %s revoked\n", name) })
		},
	}
}

// requireName returns the only argument, which must be the name of a token.
func requireName(c *cli.Context) (string, error) {
	switch {
	case c.NArg() == 0 || c.Args().First() == "":
		return "", command.UsageErrorf(c, "no name given")
	case c.NArg() > 1:
		return "", command.UsageErrorf(c, "want one name, not %d", c.NArg())
	case access.LooksLikeToken(c.Args().First()):
		return "", command.UsageErrorf(c, "that is a token, not its name; revoke it, because other users of this machine may have seen it")
	}
	return c.Args().First(), nil
}
