// The editor of a script, with the findings of its check and help for the name at the cursor.

import { acceptCompletion, autocompletion, closeBrackets, closeBracketsKeymap } from "@codemirror/autocomplete";
import { defaultKeymap, history, historyKeymap, indentWithTab } from "@codemirror/commands";
import { bracketMatching } from "@codemirror/language";
import { type Diagnostic, setDiagnostics } from "@codemirror/lint";
import { highlightSelectionMatches, searchKeymap } from "@codemirror/search";
import { EditorState, type Extension } from "@codemirror/state";
import {
  EditorView,
  highlightActiveLine,
  highlightActiveLineGutter,
  hoverTooltip,
  keymap,
  lineNumbers,
  placeholder,
} from "@codemirror/view";
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import type { Finding, ScriptHelp } from "../api.gen";
import { Badge } from "../ui";
import { look } from "./editorlook";
import { complete, helpOf, nameAt, starlark } from "./starlark";

interface Props {
  source: string;
  /** Missing if the user may only read. */
  onChange: ((source: string) => void) | undefined;
  /** The findings of the latest check, which may be of an earlier source. */
  findings: Finding[];
  names: ScriptHelp[];
}

export function Editor(props: Props) {
  const { source, findings } = props;
  const place = useRef<HTMLDivElement>(null);
  const view = useRef<EditorView | null>(null);
  const latest = useRef(props);
  const [atCursor, setAtCursor] = useState<ScriptHelp | null>(null);
  const reported = useRef(source);
  latest.current = props;

  // biome-ignore lint/correctness/useExhaustiveDependencies: the editor is created once
  useLayoutEffect(() => {
    const onUpdate = EditorView.updateListener.of(({ state, docChanged, selectionSet }) => {
      if (docChanged) {
        reported.current = state.doc.toString();
        latest.current.onChange?.(reported.current);
      }
      if (docChanged || selectionSet)
        setAtCursor(nameAt(state, state.selection.main.head, latest.current.names, true)?.name ?? null);
    });
    // In a shadow root, CodeMirror adopts its style sheet. Elsewhere it adds a style element, which the page's policy forbids.
    const root = place.current!.attachShadow({ mode: "open" });
    const extensions = [features(() => latest.current.names), onUpdate, EditorState.readOnly.of(!props.onChange)];
    view.current = new EditorView({ doc: source, extensions, root, parent: root });
    return () => view.current!.destroy();
  }, []);

  useLayoutEffect(() => {
    // Only a source from elsewhere replaces the text. A later effect could run after the next key, and undo it.
    const v = view.current!;
    if (source !== reported.current) v.dispatch({ changes: { from: 0, to: v.state.doc.length, insert: source } });
  }, [source]);

  useEffect(() => {
    const v = view.current!;
    v.dispatch(
      setDiagnostics(
        v.state,
        findings.filter((f) => f.line > 0).map((f) => diagnostic(v.state, f)),
      ),
    );
  }, [findings]);

  const show = (f: Finding) => {
    const v = view.current!;
    v.dispatch({ selection: { anchor: diagnostic(v.state, f).from }, scrollIntoView: true });
    v.focus();
  };
  return (
    <>
      <div ref={place} class="editor" />
      {atCursor && (
        <p class="editor-help">
          <code class="accent">{atCursor.signature}</code> {atCursor.text}
        </p>
      )}
      <ul class="findings" aria-label="Problems of the script" aria-live="polite">
        {findings.map((f) => (
          <li key={`${f.line} ${f.column} ${f.message}`}>
            <Badge tone={f.severity === "error" ? "danger" : "warn"}>
              {f.severity === "error" ? "Error" : "Warning"}
            </Badge>
            <p>
              {f.line > 0 && (
                <button type="button" class="link" onClick={() => show(f)}>
                  Line {f.line}
                </button>
              )}{" "}
              {f.message}
            </p>
          </li>
        ))}
      </ul>
    </>
  );
}

function features(names: () => ScriptHelp[]): Extension {
  return [
    starlark,
    look,
    lineNumbers(),
    history(),
    highlightActiveLine(),
    highlightActiveLineGutter(),
    highlightSelectionMatches(),
    bracketMatching(),
    closeBrackets(),
    autocompletion({ override: [(context) => complete(context, names())], icons: false }),
    hoverTooltip(({ state }, pos) => {
      const found = nameAt(state, pos, names(), false);
      return found && { pos: found.from, end: found.to, above: true, create: () => ({ dom: helpOf(found.name) }) };
    }),
    keymap.of([
      { key: "Tab", run: acceptCompletion },
      indentWithTab,
      ...closeBracketsKeymap,
      ...defaultKeymap,
      ...searchKeymap,
      ...historyKeymap,
    ]),
    placeholder('Begin with timeframe = "15m", entry = … and exit = …'),
    EditorView.lineWrapping,
    EditorView.contentAttributes.of({
      "aria-label": "Script",
      "aria-description": "Escape and then Tab leaves the editor",
      tabindex: "0",
    }),
  ];
}

/** Marks the word at the place of a finding, or the character if there is no word. */
function diagnostic(state: EditorState, f: Finding): Diagnostic {
  const line = state.doc.line(Math.min(f.line, state.doc.lines));
  const pos = Math.min(line.from + Math.max(0, f.column - 1), line.to);
  const { from, to } = state.wordAt(pos) ?? { from: pos, to: Math.min(pos + 1, line.to) };
  return { from, to, severity: f.severity, message: f.message };
}
