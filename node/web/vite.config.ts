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

export default defineConfig({
  base: "./", // a proxy can serve the page in a sub-path
  oxc: { jsx: { runtime: "automatic", importSource: "preact" } },
  plugins: [inlineIssueKinds],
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
