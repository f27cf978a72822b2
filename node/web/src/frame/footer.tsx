// The footer: the connection, the access and the time.

import { clock } from "../format";
import { connection, missing, now, session } from "../store";
import { DialogForm, openDialog } from "../ui";
import { zone } from "../zone";

export function Footer({ loggedOut }: { loggedOut: boolean }) {
  const is = connection.value.is;
  const word = { live: "Connected", connecting: "Connecting", cut: "Not connected" }[is];
  return (
    <footer class="foot wide">
      {!loggedOut && (
        <span>
          {word} to {session.value?.node ?? "the node"}
        </span>
      )}
      {is === "live" && missing.value.length > 0 && (
        <span class="warn">No answer from {missing.value.join(", ")}: some data is missing or out of date</span>
      )}
      <Access />
      <Clock />
      <Attribution />
    </footer>
  );
}

function Clock() {
  return (
    <span class="end num">
      {clock(now.value * 1000)} {zone}
    </span>
  );
}

/** The licence of the chart library asks for this link. */
export function Attribution() {
  return (
    <a href="https://www.tradingview.com/" rel="noreferrer">
      Charts by TradingView
    </a>
  );
}

const limits = {
  read: ": changes need the trade or admin role",
  trade: ": some changes need the admin role",
  admin: "",
};

/** Says who the user is, or that nobody has to log in. */
export function Access() {
  const s = session.value;
  if (!s || s.role === "none") return null;
  if (s.access !== "open")
    return (
      <span>
        Logged in as {s.name || "a token"} with the {s.role} role
        {limits[s.role]}
      </span>
    );
  return (
    <span>
      No login is required on this machine.{" "}
      <button type="button" class="accent" onClick={() => openDialog(RequireLogin)}>
        Require one
      </button>
    </span>
  );
}

function RequireLogin() {
  return (
    <DialogForm title="Require a login">
      <p>Anyone on the node's machine can control the bot. To require a login, create the first token there:</p>
      <code>hedgehog token create NAME --role admin</code>
      <p class="soft">The web UI and the commands then ask for a token.</p>
    </DialogForm>
  );
}
