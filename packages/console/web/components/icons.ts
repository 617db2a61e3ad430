// Line icons on a grid of 24 units.

import type { VNode } from "preact";
import { path, svg } from "../lib/dom.ts";

const RING = "M12 3a9 9 0 1 0 0 18 9 9 0 0 0 0-18z";
const PATHS = {
  overview: "M3 12h4l3-7 4 14 3-7h4",
  topics: "M12 4 3 8.5l9 4.5 9-4.5zM3 12.5 12 17l9-4.5M3 16.5 12 21l9-4.5",
  groups:
    "M9 4.5a3.5 3.5 0 1 0 0 7 3.5 3.5 0 0 0 0-7zM3 20a6 5.5 0 0 1 12 0" +
    "M16 5a3.5 3.5 0 0 1 0 6M18 15a6 5.5 0 0 1 3 5",
  brokers: "M4 4h16v7H4zM4 13h16v7H4zM8 7.5h.01M8 16.5h.01",
  clients: "M4 5h16v11H4zM9 20h6M12 16v4",
  transactions: "M4 8h15l-4-4M20 16H5l4 4",
  schemas: "M9 4C5 4 8 12 4 12c4 0 1 8 5 8M15 4c4 0 1 8 5 8-4 0-1 8-5 8",
  access: "M12 3 5 6v5c0 5 3 8 7 10 4-2 7-5 7-10V6zM9 12l2 2 4-4",
  search: "M11 4a7 7 0 1 0 0 14 7 7 0 0 0 0-14zM20 20l-4-4",
  plus: "M12 5v14M5 12h14",
  close: "M6 6l12 12M18 6 6 18",
  menu: "M4 7h16M4 12h16M4 17h16",
  check: "M5 12.5l4.5 4.5L19 7.5",
  ok: `${RING}M8.5 12.5l2.5 2.5 4.5-5`,
  warning: "M12 4 2.5 20h19zM12 10v4M12 17h.01",
  error: `${RING}M12 8v5M12 16h.01`,
  lock: "M5 11h14v9H5zM8 11V8a4 4 0 0 1 8 0v3",
  copy: "M9 9h11v11H9zM5 15H4V4h11v1",
  download: "M12 4v11M7 11l5 5 5-5M5 20h14",
  send: "M20 4 3 11l7 3 3 7zM20 4 10 14",
  resend: "M4 5v5h5M4.5 10A8 8 0 1 1 5 16",
  play: "M7 5v14l12-7z",
  pause: "M8 5v14M16 5v14",
  theme: `${RING}M12 3v18M12 8h4.5M12 12h6M12 16h4.5`,
  signOut: "M10 4H5v16h5M10 12h10l-4-4M20 12l-4 4",
  up: "M12 19V5M6 11l6-6 6 6",
  down: "M12 5v14M6 13l6 6 6-6",
  left: "M14 6l-6 6 6 6",
  right: "M10 6l6 6-6 6",
  columns: "M4 5h16v14H4zM9.5 5v14M14.5 5v14",
  balance: "M4 7h9M17 7h3M15 4v6M4 17h3M11 17h9M9 14v6",
};

export type IconName = keyof typeof PATHS;

export function icon(name: IconName): VNode {
  return svg(
    { "class": "icon", "viewBox": "0 0 24 24", "aria-hidden": true },
    path({ d: PATHS[name] }),
  );
}
