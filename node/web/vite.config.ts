import subsetFont from "subset-font";
import { defineConfig, type Plugin } from "vite";
import { issueKinds } from "./src/api.gen.ts";

// `npm run dev` shows the page as it is written, with the API of a node that runs.
const node = process.env["HEDGEHOG_NODE"] ?? "http://127.0.0.1:8080";

/** Puts the few kinds of issues that the page names in place, so that the list of all kinds is left out. */
const inlineIssueKinds: Plugin = {
  name: "inline-issue-kinds",
  transform: {
    filter: { code: "issueKinds." },
    handler: (code) =>
      code.replace(/\bissueKinds\.(\w+)/g, (_, kind: keyof typeof issueKinds) => JSON.stringify(issueKinds[kind])),
  },
};

/** What the fonts do without, by a part of their file names. */
const fontCuts = {
  // The ligatures are two fifths of its size, and would show != as another sign.
  "jetbrains-mono": { noLayoutClosure: true },
  // The page has no text that is thinner than normal, or heavier than bold.
  "inter-latin": { variationAxes: { wght: { min: 400, max: 700 } } },
};

const shrinkFonts: Plugin = {
  name: "shrink-fonts",
  async generateBundle(_, bundle) {
    const characters = String.fromCodePoint(...Array(0x2300).keys()); // the Latin letters, punctuation and mathematical signs
    for (const file of Object.values(bundle)) {
      const [, cut] = Object.entries(fontCuts).find(([name]) => file.fileName.includes(name)) ?? [];
      if (file.type === "asset" && cut) {
        file.source = await subsetFont(Buffer.from(file.source), characters, { targetFormat: "woff2", ...cut });
      }
    }
  },
};

export default defineConfig({
  base: "./", // a proxy can serve the page in a sub-path
  oxc: { jsx: { runtime: "automatic", importSource: "preact" } },
  plugins: [inlineIssueKinds, shrinkFonts],
  define: { "typeof process": '"undefined"' }, // leaves out the debug log of the editor's parser
  build: {
    outDir: "dist/page",
    emptyOutDir: true,
    target: "es2023",
    // A file in a data: URL would need the page's policy to allow that.
    assetsInlineLimit: 0,
    modulePreload: { polyfill: false },
    cssCodeSplit: false, // one style sheet is smaller than two
    rolldownOptions: { treeshake: { manualPureFunctions: ["tagHighlighter"] } }, // the editor's unused default colours
  },
  server: { proxy: { "/api": { target: node, ws: true } } },
});
