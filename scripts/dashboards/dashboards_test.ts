// The dashboards' files: written from their descriptions, without panels over each other, and
// asking for nothing that no node tells.

import { lstat, readdir, readFile } from "node:fs/promises";
import { join } from "node:path";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { root, sources } from "../checks/sources.ts";
import { dashboardFile } from "./dashboard.ts";
import { COMING, MAY_BE_EMPTY } from "./expected.ts";
import { CHART_COPIES, DASHBOARDS, FOLDER } from "./main.ts";
import {
  allRuleQueries,
  metricsOf,
  panelQueries,
  RULES,
  ruleQueries,
  type WrittenDashboard,
  type WrittenPanel,
} from "./queries.ts";

const test = suite("dashboards");

const WRITTEN = Object.entries(DASHBOARDS).map(([name, dashboard]) => {
  const text = dashboardFile(dashboard);
  return { name, text, written: JSON.parse(text) as WrittenDashboard };
});

test("grafana/dashboards/ is what node scripts/run.ts write-dashboards writes", async () => {
  for (const { name, text } of WRITTEN) {
    assert.is(await readFile(join(root, FOLDER, name), "utf8"), text, name);
  }
});

test("the chart has current copies of the dashboards and rules, and no links", async () => {
  const contentsOf = async (folder: string) => {
    const names = (await readdir(join(root, folder))).sort();
    const read = async (name: string) => [name, await readFile(join(root, folder, name), "utf8")];
    return await Promise.all(names.map(read));
  };
  for (const [copy, source] of Object.entries(CHART_COPIES)) {
    assert.ok((await lstat(join(root, copy))).isDirectory(), `${copy} is not a folder`);
    const remedy = `${copy} is outdated: run node scripts/run.ts write-dashboards`;
    assert.equal(await contentsOf(copy), await contentsOf(source), remedy);
  }
});

test("dashboards and their panels have numbers and names of their own", () => {
  unique(WRITTEN.map(({ written }) => written.uid));
  unique(WRITTEN.map(({ written }) => written.title));
  for (const { written } of WRITTEN) {
    unique(written.panels.map(({ id }) => id));
    unique(written.panels.map(({ type, title }) => `${type} ${title}`));
  }
});

test("panels lie within the width, and none over another", () => {
  for (const { name, written: { panels } } of WRITTEN) {
    panels.forEach((panel, i) => {
      const { x, w, h } = panel.gridPos;
      assert.ok(x >= 0 && w > 0 && h > 0 && x + w <= 24, `${name}: ${panel.title}`);
      const other = panels.slice(i + 1).find((next) => overlap(panel, next));
      assert.is(other, undefined, `${name}: ${panel.title} and ${other?.title}`);
    });
  }
});

test("each variable that a query uses is there", () => {
  for (const { name, text } of WRITTEN) {
    const { templating: { list } } = JSON.parse(text) as {
      templating: { list: { name: string }[] };
    };
    const there = new Set(["__all", "__rate_interval", ...list.map((variable) => variable.name)]);
    for (const [, used = ""] of text.matchAll(/\$\{?(\w+)/g)) {
      assert.ok(there.has(used), `${name}: $${used}`);
    }
  }
});

test("dashboards and rules ask for metrics that nodes tell, or soon will", async () => {
  const known = await knownMetrics();
  const rules = await allRuleQueries();
  for (const { by } of rules) {
    if (by.startsWith("record ")) known.add(by.slice("record ".length));
  }
  for (const { by, expr } of [...rules, ...WRITTEN.flatMap((d) => panelQueries(d.written))]) {
    const metrics = metricsOf(expr);
    assert.ok(metrics.length > 0, `${by} asks for nothing`);
    for (const metric of metrics) assert.ok(known.has(metric), `${by}: ${metric}`);
  }
});

test("each alias is of a metric that nodes report", async () => {
  const known = await knownMetrics();
  const files = await sources("prometheus/aliases", [".yml"]);
  const metrics = files.flatMap(({ text }) => ruleQueries(text)).flatMap((r) => metricsOf(r.expr));
  assert.ok(metrics.length > 0);
  assert.equal(metrics.filter((metric) => !known.has(metric)), []);
});

test("a panel of health, lag or latency does not show 0 without data", () => {
  const titles = /^Offline Partitions Count|Lag|Breakdown/;
  const panels = WRITTEN.flatMap(({ written }) => written.panels);
  for (const panel of panels.filter(({ title }) => titles.test(title))) {
    assert.not.match(JSON.stringify(panel), /vector\(0\)|"noValue":"0"/, panel.title);
  }
});

test("every rule is read, and each alert says what to do", async () => {
  const texts = await Promise.all(RULES.map((path) => readFile(join(root, path), "utf8")));
  const heads = texts.join("").match(/^\s+- (alert|record):/gm) ?? [];
  assert.is((await allRuleQueries()).length, heads.length);
  for (const alert of (texts[0] ?? "").split("- alert: ").slice(1)) {
    assert.match(
      alert,
      /severity: (critical|warning|info)[\s\S]*summary: .+\n\s+description: .+\./,
    );
  }
});

test("who may be without an answer is there", async () => {
  const asked = [...await allRuleQueries(), ...WRITTEN.flatMap((d) => panelQueries(d.written))];
  const names = new Set(asked.flatMap(({ by, expr }) => [by, ...metricsOf(expr)]));
  for (const name of Object.keys(MAY_BE_EMPTY)) assert.ok(names.has(name), name);
});

test("metricsOf finds metrics among functions, labels and numbers", () => {
  const queries: [string, string[]][] = [
    [`sum by (le) (rate(a_total{b="c"}[5m])) / 1e3 > 0.5`, ["a_total"]],
    [`a:b:c or on() vector(0)`, ["a:b:c"]],
    [`(a - time()) / 86400 < b unless c`, ["a", "b", "c"]],
  ];
  for (const [expr, metrics] of queries) assert.equal(metricsOf(expr), metrics);
});

function unique(values: readonly (string | number)[]): void {
  assert.equal(values.filter((value, i) => values.indexOf(value) !== i), []);
}

function overlap({ gridPos: a }: WrittenPanel, { gridPos: b }: WrittenPanel): boolean {
  return a.x < b.x + b.w && b.x < a.x + a.w && a.y < b.y + b.h && b.y < a.y + a.h;
}

async function knownMetrics(): Promise<Set<string>> {
  const page = await readFile(join(root, "docs/reference/metrics.md"), "utf8");
  const named = [...page.matchAll(/^\| `(\w+)`/gm)].map(([, name = ""]) => name);
  // Prometheus tells `up` itself; a histogram or summary has series of other names.
  return new Set(["up", ...[...named, ...COMING].flatMap((name) =>
    ["", "_bucket", "_sum", "_count"].map((ending) => `${name}${ending}`)
  )]);
}

test.run();
