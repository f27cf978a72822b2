// What stands in place of the whole workbench.

import type { ComponentChildren } from "preact";
import { Empty, Loading } from "../ui";

/** Shows that a view is loading, or why it cannot be shown. children are what to do then. */
export function Waiting({ title, error, children }: { title: string; error: string; children?: ComponentChildren }) {
  return (
    <div class="panel whole">
      <h1 class="unseen">{title}</h1>
      {error ? (
        <Empty title={title}>
          <p class="soft" role="alert">
            {error}
          </p>
          {children}
        </Empty>
      ) : (
        <Loading />
      )}
    </div>
  );
}
