import "./style.css"; // first, so that the rules of the views follow it
import { render } from "preact";
import { App } from "./app";
import { begin } from "./store";
import { beginTheme } from "./theme";

beginTheme();
begin();
render(<App />, document.getElementById("page")!);
