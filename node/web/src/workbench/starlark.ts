// Starlark for the editor: syntax, indentation, completion and help.

import { snippetCompletion, type Completion, type CompletionContext, type CompletionResult } from "@codemirror/autocomplete";
import { LRLanguage, indentService, indentUnit, syntaxTree } from "@codemirror/language";
import type { EditorState } from "@codemirror/state";
import { parser } from "@lezer/python";
import type { ScriptHelp } from "../api.gen";

/** Indents like the previous line: further after a colon or an opening bracket, and less after the end of a block. */
const indentation = indentService.of((context, pos) => {
  const previous = context.lineAt(pos, -1);
  const code = previous.text.replace(/#[^"']*$/, "").trim();
  const steps = /[:([{]$/.test(code) ? 1 : /^(return|pass|break|continue)\b/.test(code) && !code.endsWith(",") ? -1 : 0;
  return Math.max(0, context.countColumn(previous.text, previous.text.search(/\S|$/)) + steps * context.unit);
});

// Starlark's syntax is a subset of Python's.
export const starlark = [
  LRLanguage.define({
    name: "starlark",
    parser,
    languageData: { commentTokens: { line: "#" }, closeBrackets: { brackets: ["(", "[", "{", "'", '"', '"""'] } },
  }),
  indentUnit.of("    "),
  indentation,
];

const keywords: Completion[] = [
  "and", "break", "continue", "def", "elif", "else", "for", "if", "in", "lambda", "not", "or", "pass", "return", "while", "None", "True", "False",
].map((label) => ({ label, boost: -1 }));

/** What the completion of a name inserts if that is more than the name. Tab goes from field to field. */
const snippets: Record<string, string> = {
  param: 'param("#{name}", #{10}, low = #{2}, high = #{50}, help = "#{what it does}")',
  candles: 'candles("#{1h}")',
  crossed_above: "crossed_above(#{a}, #{b})",
  crossed_below: "crossed_below(#{a}, #{b})",
  where: "where(#{condition}, #{a}, #{b})",
  plot: 'plot(#{close}, "#{name}")',
  decide: "decide(m):\n\t#{}",
};

/** The names of a script with series, which come before others that match as well. */
const first = /^(entry|exit|stop|target|trail|open|high|low|close|volume|crossed_above|crossed_below|ta)$/;

/** Returns the element that explains a name. */
export function helpOf(n: ScriptHelp): HTMLElement {
  const element = document.createElement("div");
  const signature = document.createElement("code");
  element.className = "help";
  signature.textContent = n.signature;
  element.append(signature, n.text);
  return element;
}

/** Returns the names that the script assigns or uses, but not the one that ends at pos, which is being typed. */
function variables(state: EditorState, pos: number): Set<string> {
  const found = new Set<string>();
  syntaxTree(state).iterate({
    enter: (node) => void (node.name === "VariableName" && node.to !== pos && found.add(state.sliceDoc(node.from, node.to))),
  });
  return found;
}

/** Completes the name before the cursor: a member after a dot, and otherwise a global or a variable. */
export function complete(context: CompletionContext, names: ScriptHelp[]): CompletionResult | null {
  const { state, pos } = context;
  const typed = context.matchBefore(/[\w.]*/)!.text;
  const inText = ["String", "Comment"].includes(syntaxTree(state).resolveInner(pos, -1).name);
  if (inText || /^\d/.test(typed) || (typed === "" && !context.explicit)) return null;
  const dot = typed.lastIndexOf(".") + 1;
  const isSeries = dot > 1 && new RegExp(`^${typed.slice(0, dot - 1)} *= *candles\\(`, "m").test(state.doc.toString());
  const owner = isSeries ? "m." : typed.slice(0, dot);
  const options = new Map<string, Completion>();
  if (dot === 0) {
    for (const option of keywords) options.set(option.label, option);
    for (const label of variables(state, pos)) options.set(label, { label });
  }
  if (/^(\w+\.)?(open|high|low|close|volume)\.$/.test(owner) && !owner.startsWith("m."))
    options.set("shift", snippetCompletion("shift(#{candles})", { label: "shift" }));
  for (const n of names) {
    if (!n.name.startsWith(owner) || (isSeries && !/^m\.(open|high|low|close|volume)$/.test(n.name))) continue;
    const [label = "", member] = n.name.slice(owner.length).split(".");
    const option: Completion = member ? { label } : { label, info: () => helpOf(n) };
    if (dot === 0 && first.test(label)) option.boost = 1;
    options.set(label, Object.hasOwn(snippets, n.name) ? snippetCompletion(snippets[n.name]!, option) : option);
  }
  return { from: pos - typed.length + dot, options: [...options.values()], validFor: /^\w*$/ };
}

/** Returns the known name at pos with its place. If inCall is set, that can also be the function whose arguments are at pos. */
export function nameAt(state: EditorState, pos: number, names: ScriptHelp[], inCall: boolean): { name: ScriptHelp; from: number; to: number } | null {
  for (let node: Node | null = syntaxTree(state).resolveInner(pos, -1); node; node = node.parent) {
    if (node.name === "ArgList" && !inCall) break;
    const named = node.name === "ArgList" ? node.prevSibling : node;
    if (named?.name !== "MemberExpression" && named?.name !== "VariableName") continue;
    const text = state.sliceDoc(named.from, named.to);
    const name = names.find((n) => n.name === text);
    if (name) return { name, from: named.from, to: named.to };
  }
  return null;
}

type Node = ReturnType<typeof syntaxTree>["topNode"];
