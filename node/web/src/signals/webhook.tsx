// Makes the secret of a portfolio or a basket, and shows what the alert of a charting service needs.

import type { ComponentChildren } from "preact";
import { useEffect, useState } from "preact/hooks";
import * as api from "../api";
import type { Basket, SignalSecret } from "../api.gen";
import { may, say } from "../store";
import { store, stored } from "../stored";
import { Button, Input, Notice } from "../ui";
import { directOrigin, originOf, suitsTradingView } from "./alert";

interface Props {
  basket: Basket;
  /** Whether it makes the first secret without a click. */
  atOnce?: boolean;
  /** The message. */
  children: ComponentChildren;
}

export function Webhook({ basket: b, atOnce, children }: Props) {
  const [made, setMade] = useState<SignalSecret | null>(null);
  const [asking, setAsking] = useState(false);
  const [error, setError] = useState("");
  const make = () => {
    setAsking(false);
    setError("");
    api.newSecret(b.name).then(setMade, (e: Error) => setError(e.message));
  };
  // biome-ignore lint/correctness/useExhaustiveDependencies: only when the dialog opens
  useEffect(() => {
    if (atOnce && !b.has_secret && may("admin")) make();
  }, []);
  return (
    <>
      {asking && <Notice tone="warn">Alerts and programs that use the current secret will be rejected.</Notice>}
      {error && (
        <Notice tone="danger" alert>
          {error}
        </Notice>
      )}
      {made ? (
        <Address name={b.name} made={made} />
      ) : (
        <div class="row">
          <Button need="admin" onClick={b.has_secret && !asking ? () => setAsking(true) : make}>
            {asking ? "Replace the secret" : "New webhook URL"}
          </Button>
          {b.has_secret && <small class="dim wraps">The present one is not shown again.</small>}
        </div>
      )}
      {children}
    </>
  );
}

function Address({ name, made }: { name: string; made: SignalSecret }) {
  const [host, setHost] = useState(stored("webhook-host") ?? "");
  const origin = originOf(host) ?? directOrigin(made, location.hostname);
  const enter = (text: string) => {
    setHost(text);
    store("webhook-host", text);
  };
  return (
    <>
      {!made.port && (
        <Notice tone="warn" title="This node has no webhook port, so no alert can arrive">
          Save the secret. Then run <code>hedgehog setup</code> on the server and choose webhooks, or start the node
          with <code>--signal-http</code>.
        </Notice>
      )}
      <div class="webhook">
        <Input
          label="Public host name"
          placeholder="bot.example.com"
          help="Where senders reach this server's port 443."
          hint={suitsTradingView(origin) ? "" : "Enter it for TradingView, which needs https on port 443."}
          error={host.trim() !== "" && !originOf(host) ? "Enter a name such as bot.example.com." : ""}
          value={host}
          set={enter}
        />
        <Copy label="Secret" text={made.secret} help="It is shown only now, and is a part of the URL." />
      </div>
      <Copy
        label="Webhook URL"
        text={`${origin}/signals/${name}/${made.secret}`}
        help="In TradingView's alert, it belongs under Notifications. Check that your service's terms allow automated trading."
      />
    </>
  );
}

/** A text with a button that copies it. */
export function Copy({ label, text, help }: { label: string; text: string; help?: string }) {
  // Without HTTPS, browsers have no clipboard. The field can then be selected.
  const copy = () =>
    navigator.clipboard.writeText(text).then(
      () => say("Copied"),
      () => say("Not copied: select the text"),
    );
  return (
    <div class="field">
      <span>{label}</span>
      <span class="input">
        <input aria-label={label} readOnly value={text} onFocus={(e) => e.currentTarget.select()} />
        {navigator.clipboard && (
          <Button small kind="quiet" label={`Copy the ${label.toLowerCase()}`} disabled={text === ""} onClick={copy}>
            Copy
          </Button>
        )}
      </span>
      {help && <small>{help}</small>}
    </div>
  );
}
