// The login form.

import { useState } from "preact/hooks";
import * as api from "./api";
import { enter, session } from "./store";
import { Button, Input, Notice } from "./ui";

export function Login() {
  const [token, setToken] = useState("");
  const [error, setError] = useState("");
  const [busy, setBusy] = useState(false);
  const submit = async (e: Event) => {
    e.preventDefault();
    setBusy(true);
    setError("");
    try {
      const s = await api.login(token.trim());
      if (s.role === "none") throw new Error("invalid token");
      setToken("");
      enter(s);
    } catch (e) {
      setError((e as Error).message);
      setBusy(false);
    }
  };
  const first = session.value?.tokens === false;
  return (
    <form class="panel form" onSubmit={submit}>
      <h1 class="title">Log in to {session.value?.node ?? "the node"}</h1>
      <Input
        label="Token"
        type="password"
        autoComplete="current-password"
        placeholder="hh_…"
        value={token}
        set={setToken}
      />
      {error !== "" && (
        <Notice tone="danger" alert>
          {error}
        </Notice>
      )}
      <Button submit large kind="primary" disabled={busy || token.trim() === ""}>
        {busy ? "Logging in…" : "Log in"}
      </Button>
      {first ? (
        <>
          <small class="dim">
            There are no tokens yet. Without one, the web UI works only on the node's own machine. To create the first
            token, run there:
          </small>
          <code class="soft">hedgehog token create NAME --role admin</code>
        </>
      ) : (
        <>
          <small class="dim">Use the token that setup has printed, or ask an admin for one.</small>
          <LostToken />
        </>
      )}
    </form>
  );
}

function LostToken() {
  return (
    <details class="lost-token">
      <summary>Lost your token?</summary>
      <p>On the server, this names the file in which setup has stored it:</p>
      <code>hedgehog config show | grep ^token-file</code>
      <p>If there is no such file, stop the node, and start it once like this. It revokes all tokens:</p>
      <code>hedgehog node --revoke-tokens</code>
      <p>
        Then create a new token there. To store it for commands, enter it in <code>hedgehog setup</code>.
      </p>
      <code>hedgehog token create admin --role admin --token-file=</code>
      <p>
        With the Debian package, use sudo, and restart the node as <code>hedgehog token --help</code> shows.
      </p>
    </details>
  );
}
