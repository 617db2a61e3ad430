// All that we ask Prometheus: the queries of the panels and of the rules, and the metrics in them.

import { join } from "node:path";
import { readFile } from "node:fs/promises";
import { root } from "../checks/sources.ts";
import { ELSE_ZERO } from "./panels.ts";

export interface Asked {
  /** Who asks: a dashboard's panel, or a rule. */
  readonly by: string;
  readonly expr: string;
}

export const RULES = ["prometheus/rules/alerts.yml", "prometheus/rules/recording.yml"];

/** What of a dashboard's file matters here. */
export interface WrittenDashboard {
  readonly uid: string;
  readonly title: string;
  readonly panels: readonly WrittenPanel[];
}

export interface WrittenPanel {
  readonly id: number;
  readonly title: string;
  readonly type: string;
  readonly gridPos: Readonly<Record<"x" | "y" | "w" | "h", number>>;
  readonly targets?: readonly { readonly expr: string }[];
}

/** Without the 0 that stands for missing series, so that one sees that they are missing. */
export function panelQueries({ title, panels }: WrittenDashboard): Asked[] {
  return panels.flatMap((panel) =>
    (panel.targets ?? []).map(({ expr }) => ({
      by: `${title}: ${panel.title}`,
      expr: expr.endsWith(ELSE_ZERO) ? expr.slice(0, -ELSE_ZERO.length) : expr,
    }))
  );
}

/** Our rules have each query on one line, below the name. */
export function ruleQueries(rules: string): Asked[] {
  const RULE = /- (alert|record): (\S+)\n\s+expr: (.+)/g;
  return [...rules.matchAll(RULE)].map(([, kind, name, expr = ""]) => ({
    by: `${kind} ${name}`,
    expr,
  }));
}

export async function allRuleQueries(): Promise<Asked[]> {
  const texts = await Promise.all(RULES.map((path) => readFile(join(root, path), "utf8")));
  return texts.flatMap(ruleQueries);
}

const WORDS = new Set("by on or and unless offset without ignoring bool group_left".split(" "));

/** The metrics that a query reads. */
export function metricsOf(expr: string): string[] {
  const bare = expr
    .replaceAll(/"[^"]*"/g, "")
    .replaceAll(/\{[^}]*\}|\[[^\]]*\]/g, " ")
    .replaceAll(/\b(by|on|without|ignoring) *\([^)]*\)/g, " ");
  const names = [...bare.matchAll(/(?<![\w:.])([a-zA-Z_][\w:]*)(?! *\(|[\w:])/g)];
  return [...new Set(names.map(([name]) => name))].filter((name) => !WORDS.has(name));
}
