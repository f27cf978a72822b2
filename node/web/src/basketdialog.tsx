// What the forms of baskets and portfolios share: whether they start or only change, and how they say so.

import type { ComponentChildren } from "preact";
import * as api from "./api";
import type { Basket, BasketChange } from "./api.gen";
import { isEmpty, needsStart, stoppedIn } from "./basketdraft";
import { MoneyBadge } from "./frame/money";
import type { Kind } from "./portfolio/draft";
import { showSignals } from "./signals/deals";
import { withMoney } from "./start/plan";
import { overview, status } from "./store";
import { DialogForm, Notice } from "./ui";

interface Props {
  kind: Kind;
  name: string;
  /** Missing for a new one. */
  basket: Basket | undefined;
  /** Whether the user has asked for a start. */
  start: boolean;
  change: BasketChange;
  valid: boolean;
  /** A draft of a script. save stores it and returns its version, and open shows that after the start. */
  unsaved?: { save: () => Promise<string>; open: (id: string) => Promise<void> } | undefined;
  /** Takes the error of a refused change, and shows it at its field. */
  reject?: (e: Error) => never;
  outlook: ComponentChildren;
  children: ComponentChildren;
}

export function BasketDialog({ kind, name, basket, start, change, valid, unsaved, reject, outlook, children }: Props) {
  const starts = !basket || start || needsStart(basket, change);
  const restarted = basket && starts ? stoppedIn(basket, status.value?.symbols).join(", ") : "";
  return (
    <DialogForm
      title={!basket ? `Start a ${kind}` : `${start ? "Start" : "Settings for"} ${kind} ${name}`}
      action={start ? withMoney("Start", overview.value?.account.money ?? "") : restarted ? "Save and start" : "Save"}
      ready={valid && (start || !isEmpty(change))}
      settings={`basket/${name}`}
      values={[name, change]}
      next={change.on_signal ? () => showSignals(name, true) : undefined}
      outlook={outlook}
      note={<MoneyBadge />}
      warning={
        !start &&
        restarted && <Notice tone="warn">Only a start can make this change, so saving starts {restarted} again.</Notice>
      }
      run={async (send) => {
        const strategy = await unsaved?.save();
        const trading = { ...(change.trading as object), ...(strategy && { strategy }) };
        await send(starts ? api.startBasket(name, { ...change, trading }) : api.changeBasket(name, { trading })).catch(
          reject,
        );
        if (strategy) await unsaved?.open(strategy);
        return `The ${kind} ${name} ${start ? "has started" : "is saved"}`;
      }}
    >
      {children}
    </DialogForm>
  );
}
