// The entry point of the page.

import { render } from "preact";
import { h } from "./lib/dom.ts";
import { App } from "./shell/app.ts";
import { applyStoredTheme } from "./shell/theme.ts";

applyStoredTheme();
document.getElementById("fallback")?.remove();
render(h(App, {}), document.body);
