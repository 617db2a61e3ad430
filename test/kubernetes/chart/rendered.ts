// What the chart makes of values: `helm template`, without a cluster.

import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { root } from "../../harness/folders.ts";

export const CHART: string = join(root, "charts", "odradek");

export const hasHelm: boolean = spawnSync("helm", ["version"]).error === undefined;

/** Helm's arguments; the values are on standard input. */
export const TEMPLATE: readonly string[] = ["template", "kafka", CHART, "-n", "shop", "-f", "-"];

export interface Rendered {
  readonly text: string;
  /** The resources by `Kind/name`, each as text. */
  readonly resources: ReadonlyMap<string, string>;
  /** The configuration of each node by the name of its pod. */
  readonly properties: ReadonlyMap<string, string>;
}

/** As the release `kafka` in the namespace `shop`. Throws what Helm says of values it refuses. */
export function render(values: object, ...args: readonly string[]): Rendered {
  return readRendered(helm([...TEMPLATE, ...args], values));
}

export function readRendered(text: string): Rendered {
  const parts = text.split(/^---$/m).filter((part) => /^kind: /m.test(part));
  const resources = new Map(
    parts.map((part) => {
      const kind = /^kind: (\w+)$/m.exec(part)?.[1];
      return [`${kind}/${/^ {2}name: (\S+)$/m.exec(part)?.[1]}`, part];
    }),
  );
  const files = (resources.get("ConfigMap/kafka") ?? "").split(/^ {2}(\S+)\.properties: \|\n/m);
  const properties = new Map<string, string>();
  for (let at = 1; at < files.length; at += 2) {
    properties.set(files[at] as string, (files[at + 1] as string).replaceAll(/^ {4}/gm, ""));
  }
  return { text, resources, properties };
}

export function helm(args: readonly string[], values: object = {}): string {
  const input = JSON.stringify(values);
  const { status, stdout, stderr } = spawnSync("helm", args, { input, encoding: "utf8" });
  if (status === 0) return stdout;
  throw new Error(`${stdout}${stderr}`);
}
