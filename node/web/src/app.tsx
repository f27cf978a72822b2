// The layout of the page: header, navigation, banners, current view and footer.

import { useEffect, useRef } from "preact/hooks";
import { HaltButton, MoneyBadge } from "./account";
import { Banners, ConnectionVoice } from "./banners";
import { ClusterView } from "./clusterview";
import { EventsView } from "./eventsview";
import { lazy } from "./lazy";
import { Login } from "./login";
import { OverviewView } from "./overviewview";
import { titleOf, type Route } from "./route";
import { connection, leave, notice, role, route, session } from "./store";
import { SymbolView } from "./symbolview";
import { switchTheme, theme } from "./theme";
import { browserZone, switchZone, zone } from "./zone";
import { Button, DialogPlace } from "./ui";

const Workbench = lazy(() => import("./workbench").then((m) => m.Workbench));

const navigation: { view: Route["view"]; also?: Route["view"][]; href: string; name: string }[] = [
  { view: "overview", also: ["symbol"], href: "#/", name: "Overview" },
  { view: "strategies", also: ["strategy", "backtests", "backtest"], href: "#/strategies", name: "Strategies" },
  { view: "cluster", href: "#/cluster", name: "Cluster" },
  { view: "events", href: "#/events", name: "Events" },
];

export function App() {
  const main = useRef<HTMLElement>(null);
  const r = route.value;
  const loggedOut = session.value !== null && role.value === "none";
  const title = loggedOut ? "Log in" : titleOf(r);
  const first = useRef(true);
  useEffect(() => {
    document.title = `${title} · Hedgehog${session.value ? ` ${session.value.node}` : ""}`;
    // When the view changes, move the keyboard focus to its content.
    if (!first.current) main.current?.focus({ preventScroll: true });
    first.current = false;
    window.scrollTo(0, 0);
  }, [title]);
  return (
    <>
      <a class="skip" href="#main" onClick={(e) => { e.preventDefault(); main.current?.focus(); }}>
        Skip to the content
      </a>
      <header>
        <a class="brand" href="#/">
          <img src="icon.svg" alt="" width="28" height="28" />
          Hedgehog
        </a>
        {!loggedOut && <MoneyBadge />}
        {!loggedOut && (
          <nav aria-label="Views">
            {navigation.map((p) => (
              <a key={p.view} href={p.href} aria-current={p.view === r.view || p.also?.includes(r.view) ? "page" : undefined}>
                {p.name}
              </a>
            ))}
          </nav>
        )}
        <div class="who">
          {!loggedOut && <HaltButton />}
          {loggedOut ? <b>{session.value?.node}</b> : <Connection />}
          <Who />
          <Button small label={theme.value === "dark" ? "Light colours" : "Dark colours"} onClick={switchTheme}>
            {theme.value === "dark" ? "☀" : "☾"}
          </Button>
        </div>
      </header>
      <ConnectionVoice />
      {!loggedOut && <Banners />}
      <main id="main" ref={main} tabIndex={-1}>
        {loggedOut ? <Login /> : <View route={r} />}
      </main>
      <footer>
        <span>
          Hedgehog {session.value?.version}
          {role.value === "read" && " · your role is read: changes need the role trade or admin"}
          {role.value === "trade" && " · your role is trade: changes of the cluster need the role admin"}
        </span>
        <span>
          Times are in {zone}{" "}
          {browserZone !== "UTC" && <Button small onClick={switchZone}>Use {zone === "UTC" ? browserZone : "UTC"}</Button>}
        </span>
        <span>
          Charts by{" "}
          <a href="https://www.tradingview.com/" rel="noreferrer">
            TradingView
          </a>{" "}
          Lightweight Charts™
        </span>
      </footer>
      <Notice />
      <DialogPlace />
    </>
  );
}

function View({ route: r }: { route: Route }) {
  switch (r.view) {
    case "cluster":
      return <ClusterView />;
    case "overview":
      return <OverviewView />;
    case "symbol":
      return <SymbolView key={r.symbol} symbol={r.symbol} />;
    case "events":
      return <EventsView />;
    case "strategies":
    case "strategy":
    case "backtests":
    case "backtest":
      return <Workbench route={r} />;
    case "nowhere":
      return (
        <>
          <h1>Page not found</h1>
          <p>
            Go to the <a href="#/">overview</a>.
          </p>
        </>
      );
  }
}

function Connection() {
  const is = connection.value.is;
  const word = { live: "Live", connecting: "Connecting", cut: "Disconnected" }[is];
  return (
    <span class={`connection ${is}`} data-connection={is}>
      <span class="lamp" aria-hidden="true" /> {word}
      {session.value && <b> {session.value.node}</b>}
    </span>
  );
}

function Who() {
  const s = session.value;
  if (!s || s.role === "none") return null;
  if (s.access === "open") return <span class="role">open</span>;
  return (
    <>
      <span class="role" title={`role ${s.role}`}>
        {s.name || "token"} · {s.role}
      </span>
      {s.access === "session" && (
        <Button small onClick={() => void leave()}>
          Log out
        </Button>
      )}
    </>
  );
}

function Notice() {
  const n = notice.value;
  return (
    <div class="notices" role="status">
      {n && <p class={`notice ${n.bad ? "bad" : ""}`}>{n.text}</p>}
    </div>
  );
}
