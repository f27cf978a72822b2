// The browser that the steps with a fake node share.

import { play, say, tell, world } from "../fake.mjs";
import { check, desktop, inSight, launch, open, overflow, phone, sound, until } from "../lib.mjs";

export const url = process.argv[2];
export const browser = await launch();

/**
 * Opens the page with a fake node, whose data change has modified. Then it calls go, and checks that the
 * browser has reported no problems. With the option clock, go can use page.clock. It is installed before the page
 * loads, because it cannot cancel an earlier frame, which would then paint a chart that has been removed.
 */
export async function within(change, go, options = {}) {
  const w = world();
  change(w);
  const { page, context, problems } = await open(browser, { url, ...options });
  await play(page, w);
  if (options.clock) await page.clock.install();
  // A real node sends a beat every second.
  const beat = setInterval(
    () => w.live && w.sockets.length > 0 && !w.silent && say(w, { kind: "beat", time_us: 0 }),
    500,
  );
  try {
    await page.goto(url + (options.at ?? ""));
    await go(page, w);
    check(problems.length === 0, `problems: ${problems.join("\n")}`);
  } finally {
    clearInterval(beat);
    await context.close();
  }
}

/** Returns the step that checks a view in both sizes and themes, once it shows a text. change modifies the node's data. */
export function fits(name, at, text, { chart = false, expected = [], change = () => {} } = {}) {
  return [
    `the view ${name} is accessible and fits the window on desktop and phone, light and dark`,
    () =>
      within(
        change,
        async (page) => {
          await page.getByText(text).first().waitFor();
          if (chart) await page.locator(".chart canvas").first().waitFor();
          await inSight(page, name);
          for (const [size, look] of [
            [desktop, "light"],
            [desktop, "dark"],
            [phone, "dark"],
            [phone, "light"],
          ]) {
            await page.setViewportSize(size);
            await page.emulateMedia({ colorScheme: look });
            await page.locator(`html[data-theme=${look}]`).waitFor();
            await until("the charts to shrink", async () => (await overflow(page)) <= 0);
            await sound(page, `${size.width} wide, ${look}`);
          }
        },
        { at, expected },
      ),
  ];
}

/**
 * Sends new prices of all symbols ten times, and checks that the page stays small and does not build its rows anew. That keeps
 * it smooth, and unlike a duration it does not depend on the machine.
 */
export async function smooth(page, w) {
  const work = await page.evaluateHandle(() => {
    const work = { created: 0 };
    new MutationObserver((changes) => {
      for (const node of changes.flatMap((c) => [...c.addedNodes]))
        if (node instanceof Element) work.created += 1 + node.querySelectorAll("*").length;
    }).observe(document.body, { childList: true, subtree: true });
    return work;
  });
  for (let i = 0; i < 10; i++) {
    for (const s of w.status.symbols) s.last_price = `0.44${i}1`;
    tell(w);
    await page.getByText(`0.44${i}1`).first().waitFor();
  }
  const { created } = await work.jsonValue();
  const elements = await page.locator("body *").count();
  check(created < w.status.symbols.length, `new prices have created ${created} elements`);
  check(elements < 7000, `the page has ${elements} elements`);
}
