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
      <small class="dim">
        {first
          ? "The cluster has no tokens yet. Without one, the web UI works only on the node's own machine. To create the first token, run there:"
          : "Use the token that setup has printed, or ask an admin for one. On the server, this shows the token's file:"}
      </small>
      <code class="soft">
        {first ? "hedgehog token create NAME --role admin" : "hedgehog config show | grep ^token-file"}
      </code>
    </form>
  );
}
