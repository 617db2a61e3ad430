// Runs each tool through its command or route, and returns its findings as `code: text`.

import type { Hop } from "@odradek/operations/doctor/hops";
import type { Finding, reportJson } from "@odradek/operations/health/finding";
import type { HealthRule, RuleScope } from "@odradek/operations/health/rule";
import type { MigrationCheck } from "@odradek/operations/migrate/check";
import type { MigrationStatus } from "@odradek/operations/migrate/status";
import * as assert from "uvu/assert";
import { ConsoleClient, consoleUrlOf } from "../console/secured.ts";
import { USERS } from "../harness/security.ts";
import { until } from "../harness/wait.ts";
import { odradek, SERVING, type Site } from "./site.ts";

export interface HealthTool {
  /** It must report every rule of these scopes. */
  readonly scopes: readonly RuleScope[];
  /** How its lines for a rule begin. Default: with the code. */
  readonly labelOf?: (rule: HealthRule) => string;
  /** `isDeep`: whether the scenario has states that only the deep rules find. */
  readonly read: (site: Site, isDeep: boolean) => Promise<string[]>;
}

type ReportedFinding = Omit<ReturnType<typeof reportJson>, "files">;

const reportLine = ({ code, subject, fault }: ReportedFinding) => `${code}: ${subject}: ${fault}`;
const findingLine = ({ code, subject, message }: Finding) => `${code}: ${subject}: ${message}`;
/** Omits the warnings of the migration itself, such as that a single node means downtime. */
const isOfHealth = ({ subject }: Finding): boolean => subject !== "migration";

export const TOOLS = {
  health: {
    scopes: ["state", "deep"],
    async read(site, isDeep) {
      const line = `health --cluster${isDeep ? " --deep" : ""}`;
      const { findings, status } = await jsonOf<{ findings: Finding[] }>(site, line);
      assert.is(status, Number(findings.some(({ severity }) => severity !== "warning")));
      return findings.map(findingLine);
    },
  },
  doctor: {
    scopes: ["state", "deep"],
    async read(site, isDeep) {
      const { hops, status } = await jsonOf<{ hops: Hop[] }>(
        site,
        isDeep ? "doctor --deep" : "doctor",
      );
      assert.is(status, Number(hops.some(({ fault }) => fault !== null)));
      assert.is(new Set(hops.map(({ hop }) => hop)).size, hops.length, "each hop is listed once");
      const all = hops.flatMap((one) => [one, ...(one.others ?? [])]);
      return all.flatMap(({ code, hop, fault, warning, notChecked }) => {
        const text = fault ?? warning ?? notChecked;
        return text === undefined ? [] : `${code}: ${hop}: ${text}`;
      });
    },
  },
  report: {
    scopes: ["state", "deep", "report"],
    async read(site) {
      const { nodes } = site;
      const stopped = nodes.ids.filter((id) => nodes.outputOf(id) === "");
      const offline =
        stopped.length === 0 ? [] : ["--offline", ...stopped.map((id) => nodes.folderOf(id))];
      const words = ["report --no-docker --out-dir", nodes.folder, ...offline];
      const { output, errors } = await site.command(words.join(" "));
      const [, path] = /odradek report show (\S+)$/m.exec(output + errors) ?? [];
      assert.ok(path, errors);
      const shown = await odradek("report", "show", path, "--json");
      return (JSON.parse(shown.output).findings as ReportedFinding[]).map(reportLine);
    },
  },
  console: {
    scopes: ["state", "deep"],
    async read({ nodes, user }) {
      // A new session has cached nothing.
      const url = consoleUrlOf(nodes.outputOf(SERVING));
      const client = await ConsoleClient.signedIn(url, user, USERS[user]);
      try {
        return await until(async () => {
          const { findings, isComplete } = await client.call("overview.findings", {});
          return isComplete && findings.map(reportLine);
        });
      } finally {
        await client.post("session.close", {});
      }
    },
  },
  "migrate check": {
    scopes: ["state"],
    labelOf: ({ code, migrationBlocker }) =>
      migrationBlocker ? `blocker ${migrationBlocker}` : code,
    async read(site) {
      const { blockers, warnings, status } = await jsonOf<MigrationCheck>(site, "migrate check");
      assert.is(status, Number(blockers.length > 0));
      return [
        ...blockers.map((one) => `blocker ${findingLine(one)}`),
        ...warnings.filter(isOfHealth).map(findingLine),
      ];
    },
  },
  "migrate status": {
    scopes: ["state"],
    labelOf: ({ code, migrationBlocker }) => (migrationBlocker ? "unsafe" : code),
    async read(site) {
      const { reasons, warnings, status } = await jsonOf<MigrationStatus>(site, "migrate status");
      assert.is(status, Number(reasons.length > 0));
      return [
        ...reasons.map((one) => `unsafe: ${one}`),
        ...warnings.filter(isOfHealth).map(findingLine),
      ];
    },
  },
} as const satisfies Record<string, HealthTool>;

async function jsonOf<T>(site: Site, line: string): Promise<T & { readonly status: number }> {
  const { status, output, errors } = await site.command(`${line} --json`);
  assert.ok(output, `${line}: ${errors}`);
  return { ...(JSON.parse(output) as T), status };
}
