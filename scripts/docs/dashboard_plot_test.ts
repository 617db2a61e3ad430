// The picture of docs/dashboards.md shows existing panels, to scale.

import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { root } from "../checks/sources.ts";
import { PLOTTED, panelOf, plot } from "./dashboard_plot.ts";

const test = suite("dashboard plot");

test("the picture shows panels that the dashboard has", async () => {
  const svg = await readFile(join(root, "docs/images/dashboard.svg"), "utf8");
  for (const title of PLOTTED) assert.match(svg, `>${panelOf(title).title}<`);
});

test("values are drawn against an axis that ends at a round number", () => {
  const svg = plot("Lag", [{ name: "billing", points: [[60, 75]] }], 2);
  assert.match(svg, ">80</text>");
  assert.match(svg, `points="195.0,50.0"`);
});

test("a panel without data is an error", () => {
  assert.throws(() => plot("Lag", [], 2), /"Lag" has no data/);
});

test.run();
