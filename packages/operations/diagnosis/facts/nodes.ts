// What a report holds of each node: the runs that its log tells of, its machine, its clock.

import { LOSS_MARK_PREFIX } from "@odradek/metadata/directories";
import { matchingLines, type ReportContent } from "./content.ts";
import { MANIFEST, type Manifest } from "./manifest.ts";
import { parsed } from "./parsed.ts";
import { type NodeRun, runsIn } from "./runs.ts";

export interface Volume {
  readonly path: string;
  readonly totalBytes?: number;
  readonly usableBytes?: number;
  readonly error?: string;
}

export interface DamagedLog {
  /** `orders-0` */
  readonly replica: string;
  readonly problem: string;
  readonly file: string;
}

export interface NodeFacts {
  readonly id: string;
  /** It has told of itself; false: its directories did. */
  readonly isLive: boolean;
  /** The oldest first. */
  readonly runs: readonly NodeRun[];
  readonly volumes: readonly Volume[];
  /** With which listeners show who the node is. */
  readonly certificates: readonly { readonly listener: string; readonly notAfterMs: number }[];
  /** Replicas in whose files something is wrong. */
  readonly damaged: readonly DamagedLog[];
  /** Directories of replicas that the cluster did not know when the node started. */
  readonly strays: readonly string[];
  /** The files that record a loss, with the path of their log directory. */
  readonly lossMarks: readonly { readonly path: string; readonly name: string }[];
  /** Since it started. */
  readonly refusedLogins?: number | undefined;
  /** How many voters the quorum has, as this node knows it. */
  readonly voters?: number | undefined;
  /** Absent: unknown. */
  readonly openFilesMax: number | undefined;
  /** Its clock against that of the machine that asked, and how wrong that may be. */
  readonly clock: { readonly aheadMs: number; readonly errorMs: number } | undefined;
}

export async function nodeFacts(content: ReportContent): Promise<ReadonlyMap<string, NodeFacts>> {
  const files = Map.groupBy(content.names, (name) => /^nodes\/([^/]+)\//.exec(name)?.[1]);
  const manifest = parsed<Manifest>(await content.text(MANIFEST));
  const found = new Map<string, NodeFacts>();
  for (const [id, names] of files) {
    if (id === undefined) continue;
    const folder = `nodes/${id}`;
    const isLive =
      manifest?.files.some(
        ({ file, source, error }) =>
          error === null && file.startsWith(`${folder}/`) && /^(broker|controller) /.test(source),
      ) === true;
    const system = await systemOf(content, names);
    const limits = (await content.text(`${folder}/system/limits`)) ?? "";
    const [, openFiles] = /^Max open files\s+(\d+)/m.exec(limits) ?? [];
    const asked = parsed<Asked>(await content.text(`${folder}/asked.json`));
    const series = [REFUSED_LOGINS, VOTERS, CERTIFICATE];
    const metrics = (await matchingLines(content, `metrics/${id}/first.txt`, series)).join("\n");
    const [, refusedLogins] = REFUSED_LOGINS.exec(metrics) ?? [];
    const [, voters] = VOTERS.exec(metrics) ?? [];
    found.set(id, {
      id,
      isLive,
      runs: await runsIn(content, { names, isLive }),
      volumes: system?.disks ?? [],
      damaged: await damagedIn(content, names),
      ...(await listedIn(content, names)),
      openFilesMax: openFiles === undefined ? undefined : Number(openFiles),
      refusedLogins: refusedLogins === undefined ? undefined : Number(refusedLogins),
      voters: voters === undefined ? undefined : Number(voters),
      clock: system?.timeMs === undefined ? undefined : asked && clockOf(system.timeMs, asked),
      certificates: [...metrics.matchAll(CERTIFICATE)].map(([, listener = "", seconds]) => ({
        listener,
        notAfterMs: 1000 * Number(seconds),
      })),
    });
  }
  return new Map([...found].sort(([a], [b]) => Number(a) - Number(b)));
}

const REFUSED_LOGINS =
  /^kafka_network_requestmetrics_errors_total\{request="SaslAuthenticate",error="SASL.*"\} (\d+)$/m;
const VOTERS = /^kafka_server_raftmetrics_number_of_voters (\d+)$/m;
const CERTIFICATE = /^odradek_certificate_expiry_timestamp_seconds\{listener="(.*?)"\} (\S+)$/gm;

interface System {
  /** By the node's clock, when it responded. Absent in a file that --offline has written. */
  readonly timeMs?: number;
  readonly disks?: readonly Volume[];
}

/** A running node that is also read with --offline has two files; its own one is preferred. */
async function systemOf(
  content: ReportContent,
  names: readonly string[],
): Promise<System | undefined> {
  const files = names.filter((name) => /\/system\/system(-\d+)?\.json$/.test(name));
  const all = await Promise.all(files.map(async (one) => parsed<System>(await content.text(one))));
  return all.find((one) => one?.timeMs !== undefined) ?? all[0];
}

async function damagedIn(content: ReportContent, names: readonly string[]): Promise<DamagedLog[]> {
  const damaged: DamagedLog[] = [];
  for (const file of names.filter((name) => /\/replicas(-\d+)?\.jsonl$/.test(name))) {
    await content.lines(file, (line) => {
      const told = parsed<{ readonly replica: string; readonly problems?: string[] }>(line);
      const problem = told?.problems?.[0];
      if (told === undefined || problem === undefined) return false;
      damaged.push({ replica: told.replica, problem, file });
      return true;
    });
  }
  return damaged;
}

interface Listing {
  readonly path: string;
  readonly files?: readonly { readonly name: string }[];
  readonly others?: readonly string[];
}

async function listedIn(
  content: ReportContent,
  names: readonly string[],
): Promise<Pick<NodeFacts, "strays" | "lossMarks">> {
  const file = names.find((name) => name.endsWith("/directories.json"));
  const text = file === undefined ? undefined : await content.text(file);
  const told = parsed<readonly Listing[]>(text) ?? [];
  return {
    strays: told.flatMap(({ others = [] }) => others.filter((name) => name.endsWith("-stray"))),
    lossMarks: told.flatMap(({ path, files = [] }) =>
      files.flatMap(({ name }) => (name.startsWith(LOSS_MARK_PREFIX) ? { path, name } : [])),
    ),
  };
}

/** When a node was asked for the time, and when the answer was there. */
export interface Asked {
  readonly askedMs: number;
  readonly answeredMs: number;
}

function clockOf(timeMs: number, { askedMs, answeredMs }: Asked) {
  const errorMs = (answeredMs - askedMs) / 2;
  return { aheadMs: timeMs - askedMs - errorMs, errorMs };
}
