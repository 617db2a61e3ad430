// odradek top: the traffic of brokers, topics, partitions and clients, and the lag of groups.

import type { Cluster } from "@odradek/client";
import { SORT_KEYS, type SortKey, sortedSample } from "@odradek/operations/top/order";
import { TopSampler } from "@odradek/operations/top/sample";
import { TRAFFIC_WINDOW_MS } from "@odradek/protocol/messages/odradek/traffic_report";
import { Argument, InvalidArgumentError, Option } from "commander";
import type { CliCommand } from "../command.ts";
import { addConnectionFlags, connection, reach } from "../flags/connection.ts";
import { withUnits } from "../flags/units.ts";
import { withActivity } from "../operations/operation_display.ts";
import type { Terminal } from "../terminal.ts";
import { frameLines, tablesOf, VIEWS, type View } from "../top/frame.ts";
import { runLive, type TopSettings } from "../top/live.ts";

interface TopFlags {
  readonly once?: boolean;
  readonly json?: boolean;
  readonly interval: number;
  readonly sort: SortKey;
  readonly limit?: number;
}

/** The rows of each table with --once. */
const ROWS = 20;
/** Shorter than usual, so that a broker that hangs does not freeze the display for long. */
const TIMEOUTS = { requestTimeoutMs: 5000, callTimeoutMs: 10_000 };

export const top: CliCommand = {
  name: "top",
  hasProgress: true,
  examples: ["odradek top", "odradek top partitions --sort in", "odradek top groups --json"],
  describe(program, terminal) {
    addConnectionFlags(program);
    program
      .addArgument(new Argument("[view]", "the table to show").choices(VIEWS).default("all"))
      .option("--once", "print one measurement and exit (default if the output is no terminal)")
      .option("--interval <seconds>", "the time that one measurement covers", interval, 2)
      .addOption(new Option("--sort <key>", "the order of rows").choices(SORT_KEYS).default("rate"))
      .option(
        "--limit <rows>",
        `rows per table, or 0 for all (default with --once: ${ROWS})`,
        count,
      )
      .option("--json", "print one measurement as JSON")
      .action((view: View, flags: TopFlags) => run(view, flags, terminal));
  },
};

const interval = withUnits("seconds", seconds);

function seconds(text: string): number {
  const [min, max] = [TRAFFIC_WINDOW_MS.min / 1000, TRAFFIC_WINDOW_MS.max / 1000];
  if (Number(text) >= min && Number(text) <= max) return Number(text);
  throw new InvalidArgumentError(`It must be a number from ${min} to ${max}.`);
}

function count(text: string): number {
  if (/^\d+$/.test(text)) return Number(text) || Number.POSITIVE_INFINITY;
  throw new InvalidArgumentError("It must be 0 or a positive integer.");
}

async function run(view: View, flags: TopFlags, terminal: Terminal): Promise<void> {
  const { once = false, json = false, sort } = flags;
  const isLive = !once && !json && terminal.isOutputSeen && terminal.environment["TERM"] !== "dumb";
  const limit = flags.limit ?? (isLive || json ? Number.POSITIVE_INFINITY : ROWS);
  const settings = { view, sort, limit, windowMs: Math.round(1000 * flags.interval) };
  const defaults = { terminal, isQuiet: isLive, clientId: "odradek-top", ...TIMEOUTS };
  const { cluster } = await connection({ ...flags }, defaults);
  await using _ = cluster;
  await reach(cluster, terminal);
  if (isLive) await runLive(cluster, terminal, settings);
  else await printOnce(cluster, terminal, { ...settings, json });
}

async function printOnce(
  cluster: Cluster,
  terminal: Terminal,
  { view, sort, windowMs, limit, json }: TopSettings & { readonly json: boolean },
): Promise<void> {
  using sampler = new TopSampler(cluster);
  const tables = tablesOf(view);
  const { signal } = new AbortController();
  const measured = await withActivity(terminal, "measuring", () =>
    sampler.sample({ windowMs, withGroups: tables.includes("groups"), signal }),
  );
  const sample = sortedSample(measured, sort);
  if (json) {
    const { clusterId, timeMs, notes, unknown } = sample;
    const rows = Object.fromEntries(tables.map((name) => [name, sample[name]?.slice(0, limit)]));
    return terminal.print(JSON.stringify({ clusterId, timeMs, notes, unknown, ...rows }));
  }
  const options = { view, limit, width: Infinity, height: Infinity, paint: terminal.paint };
  for (const line of frameLines(sample, options)) terminal.print(line);
}
