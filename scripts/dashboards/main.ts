// Writes grafana/dashboards/, which Grafana reads, from the descriptions in this folder. Then it
// copies the dashboards and the rules into the Helm chart.

import { cp, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { root } from "../checks/sources.ts";
import { type Dashboard, dashboardFile } from "./dashboard.ts";
import { exporter } from "./exporter.ts";
import { failover } from "./failover.ts";
import { kafka } from "./kafka.ts";
import { kraft } from "./kraft.ts";
import { latency } from "./latency.ts";
import { tiered } from "./tiered.ts";

export const FOLDER = "grafana/dashboards";

/** Helm reads only files inside a chart, and Git for Windows checks out no symbolic links. */
export const CHART_COPIES: Readonly<Record<string, string>> = {
  "charts/odradek/files/dashboards": FOLDER,
  "charts/odradek/files/rules": "prometheus/rules",
};

export const DASHBOARDS: Readonly<Record<string, Dashboard>> = {
  "kafka.json": kafka,
  "kraft.json": kraft,
  "exporter.json": exporter,
  "latency.json": latency,
  "failover.json": failover,
  "tiered.json": tiered,
};

if (import.meta.main) {
  for (const [name, dashboard] of Object.entries(DASHBOARDS)) {
    await writeFile(join(root, FOLDER, name), dashboardFile(dashboard));
    console.log(`wrote ${FOLDER}/${name}`);
  }
  for (const [copy, source] of Object.entries(CHART_COPIES)) {
    await rm(join(root, copy), { recursive: true, force: true });
    await cp(join(root, source), join(root, copy), { recursive: true });
    console.log(`wrote ${copy}/`);
  }
}
