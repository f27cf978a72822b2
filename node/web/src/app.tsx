// The frame of the page around the current view.

import { useEffect, useRef } from "preact/hooks";
import { ActivityView } from "./activity/view";
import { ServerView } from "./cluster/server";
import { ClusterView } from "./cluster/view";
import { unread } from "./effects";
import { Banner } from "./frame/banner";
import { Footer } from "./frame/footer";
import { Top } from "./frame/top";
import { lazy } from "./lazy";
import { Login } from "./login";
import { OverviewView } from "./overview";
import { type Route, titleOf } from "./route";
import { cluster, clustered, connection, moneyName, notice, overview, role, route, session } from "./store";
import { SymbolView } from "./symbol/view";
import { SymbolsView } from "./symbols/view";
import { Button, DialogPlace, Empty, Lines, Notice } from "./ui";

const ReportsView = lazy(() => import("./reports/view").then((m) => m.ReportsView));
const ResultsView = lazy(() => import("./results/view").then((m) => m.ResultsView));
const Workbench = lazy(() => import("./workbench").then((m) => m.Workbench));

/** Returns the class of the main element, which lays out the panels of a view, and its content. */
function viewOf(r: Route) {
  switch (r.view) {
    case "overview":
      return { layout: "overview", content: <OverviewView /> };

    case "symbol":
      return { layout: "symbol", content: <SymbolView key={r.symbol} symbol={r.symbol} /> };

    case "strategies":
    case "strategy":
    case "backtests":
    case "backtest":
      return { layout: "workbench", content: <Workbench route={r} /> };

    case "cluster":
      return cluster.value && !clustered.value
        ? { layout: "server", content: <ServerView cluster={cluster.value} /> }
        : { layout: "cluster", content: <ClusterView /> };

    case "symbols":
      return { layout: "symbols", content: <SymbolsView /> };

    case "activity":
      return { layout: "activity", content: <ActivityView /> };

    case "reports":
      return { layout: "reports", content: <ReportsView /> };

    case "results":
      return { layout: "strategy-results", content: <ResultsView book={r.book} symbol={r.symbol} /> };

    case "nowhere":
      return { layout: "", content: <Nowhere /> };
  }
}

export function App() {
  const main = useRef<HTMLElement>(null);
  const loggedOut = session.value !== null && role.value === "none";
  const title = loggedOut ? "Log in" : titleOf(route.value, clustered.value);
  // Two nodes can have the same name, but not the same address.
  const address = `${location.host}${location.pathname}`.replace(/\/$/, "");
  const node = [session.value?.node, address].filter(Boolean).join(" at ");
  const whole = [title, overview.value && moneyName.value, `Hedgehog ${node}`].filter(Boolean).join(" · ");
  const shown = useRef(title);
  useEffect(() => {
    document.title = whole;
    if (shown.current === title) return;
    shown.current = title;
    // When the view changes, move the keyboard focus to its content.
    if (!main.current?.contains(document.activeElement)) main.current?.focus({ preventScroll: true });
    window.scrollTo(0, 0);
  }, [title, whole]);
  const { layout, content } = loggedOut ? { layout: "login", content: <Login /> } : viewOf(route.value);
  return (
    <>
      {/* biome-ignore lint/a11y/useValidAnchor: following the link would change the route */}
      <a
        class="skip button"
        href="#main"
        onClick={(e) => {
          e.preventDefault();
          main.current?.focus();
        }}
      >
        Skip to the content
      </a>
      <Top loggedOut={loggedOut} />
      {!loggedOut && <Banner />}
      <main id="main" class={layout} ref={main} tabIndex={-1}>
        {content}
      </main>
      <Footer loggedOut={loggedOut} />
      <Messages />
      <DialogPlace />
    </>
  );
}

function Nowhere() {
  return (
    <div class="panel">
      <Empty title={<h1>Page not found</h1>}>
        <a class="button" href="#/">
          Go to the overview
        </a>
      </Empty>
    </div>
  );
}

/** Shows the results of actions, and tells screen readers when the connection is lost and restored. */
function Messages() {
  const n = notice.value;
  return (
    <>
      <div class="toast" role="status">
        {n && <Notice icon="check">{n.text}</Notice>}
        {role.value !== "none" && unread.value.length > 0 && (
          <Lines label="Warnings and effects" lines={unread.value}>
            <Button
              small
              kind="quiet"
              icon="x"
              label="Dismiss the warnings and effects"
              onClick={() => (unread.value = [])}
            />
          </Lines>
        )}
      </div>
      <span class="unseen" role="status">
        {
          { cut: "Connection lost. The data may be out of date.", live: "Connected.", connecting: "" }[
            connection.value.is
          ]
        }
      </span>
    </>
  );
}
