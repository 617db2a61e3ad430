// odradek replicas: whether the replicas of partitions have the same.

import {
  Admin,
  BrokerRefused,
  type Cluster,
  OFFSET_TIMES,
  type TopicView,
  unwrap,
} from "@odradek/client";
import { lookUpOffsets } from "@odradek/operations/groups/log_offsets";
import { findHiddenTopics } from "@odradek/operations/snapshot/hidden_topics";
import type { CliCommand } from "../command.ts";
import { Failure } from "../failure.ts";
import { addConnectionFlags, connection } from "../flags/connection.ts";
import { topicPattern } from "../flags/topic_pattern.ts";
import { byteCount, milliseconds } from "../flags/units.ts";
import { warnOfUnknown } from "../operations/unknown.ts";
import { type Difference, firstDifference } from "../replicas/compare.ts";
import { batchPieces, recordPieces } from "../replicas/pieces.ts";
import type { Terminal } from "../terminal.ts";

interface VerifyFlags {
  readonly topicsInclude?: string;
  readonly fetchSize: number;
  readonly maxWaitMs: number;
  readonly json?: boolean;
}

/** Of one partition. */
interface Verified {
  readonly topic: string;
  readonly partition: number;
  readonly replicas: readonly number[];
  readonly from: number;
  readonly upTo: number;
  /** Set if the records from this offset up to `from` are in tiered storage, and not compared. */
  readonly remoteFrom?: number;
  readonly difference?: Difference;
  /** Why it could not be compared. */
  readonly problem?: string;
}

export const replicas: CliCommand = {
  name: "replicas",
  describe(program, terminal) {
    const verify = program.command("verify")
      .description("compare the committed records of replicas");
    addConnectionFlags(verify);
    verify
      .option("--topics-include <pattern>", "a regular expression; all topics if absent")
      .option("--fetch-size <bytes>", "size of each fetch request", byteCount, 1_048_576)
      .option("--max-wait-ms <ms>", "how long to wait for a lagging replica", milliseconds, 10_000)
      .option("--json", "output as JSON")
      .action((flags: VerifyFlags) => run(flags, terminal));
  },
};

async function run(flags: VerifyFlags, terminal: Terminal): Promise<void> {
  const { cluster } = await connection({ ...flags }, { terminal });
  await using _ = cluster;
  const admin = new Admin(cluster);
  const matches = flags.topicsInclude === undefined
    ? () => true
    : topicPattern(flags.topicsInclude);
  const topics = (await admin.listTopics()).filter(({ name }) => matches(name));
  warnOfUnknown(await findHiddenTopics(cluster, topics), terminal);
  if (topics.length === 0) throw new Failure("No topics found: --topics-include matches none");
  const verified: Verified[] = [];
  for (const topic of topics) {
    const isCompacted = await compacts(admin, topic.name);
    for (const { partition } of topic.partitions) {
      const one = await verify({ admin, cluster, flags }, topic, { partition, isCompacted });
      verified.push(one);
      if (flags.json !== true) show(one, terminal);
    }
  }
  if (flags.json === true) terminal.print(JSON.stringify({ partitions: verified }));
  const bad = verified.filter(({ difference, problem }) => difference ?? problem);
  if (bad.length === 0) return;
  throw new Failure(`Partitions with inconsistent replicas: ${bad.length}`);
}

interface Verifying {
  readonly admin: Admin;
  readonly cluster: Cluster;
  readonly flags: VerifyFlags;
}

/** Each replica has made its own batches then. */
async function compacts(admin: Admin, topic: string): Promise<boolean> {
  const resource = { type: "topic", name: topic } as const;
  const found = (await admin.describeConfigs([resource])).get(resource);
  if (found === undefined || found instanceof BrokerRefused) return false;
  const policy = found.find(({ name }) => name === "cleanup.policy")?.value ?? "";
  return policy.split(",").includes("compact");
}

async function verify(
  { cluster, flags }: Verifying,
  { name: topic, partitions }: TopicView,
  { partition, isCompacted }: { readonly partition: number; readonly isCompacted: boolean },
): Promise<Verified> {
  const { replicas: ids = [] } = partitions[partition] ?? {};
  const of = { topic, partition, replicas: ids };
  try {
    const bounds = await boundsOf(cluster, { topic, partition });
    const place = { topic, partition, ...bounds };
    const settings = { fetchBytes: flags.fetchSize, waitMs: flags.maxWaitMs };
    const piecesOf = isCompacted ? recordPieces : batchPieces;
    const difference = await firstDifference(
      ids.map((node) => ({ id: node, pieces: piecesOf(cluster, { ...place, ...settings, node }) })),
      { mayLack: isCompacted },
    );
    return { ...of, ...bounds, ...(difference === undefined ? {} : { difference }) };
  } catch (error) {
    if (!(error instanceof Error)) throw error;
    return { ...of, from: -1, upTo: -1, problem: error.message };
  }
}

/** The leader's committed local records. All replicas share those in tiered storage. */
async function boundsOf(
  cluster: Cluster,
  which: { readonly topic: string; readonly partition: number },
): Promise<Pick<Verified, "from" | "upTo" | "remoteFrom">> {
  const offsetAt = async (timestamp: number): Promise<number> => {
    const query = { ...which, timestamp };
    return unwrap((await lookUpOffsets(cluster, [query])).get(query)).offset;
  };
  const from = await offsetAt(OFFSET_TIMES["earliest-local"]).catch((error: unknown) => {
    if (!(error instanceof BrokerRefused && error.error === "UNSUPPORTED_VERSION")) throw error;
    return offsetAt(OFFSET_TIMES.earliest);
  });
  // The log start is read second, so that retention in between does not look like remote records.
  const start = from === 0 ? 0 : await offsetAt(OFFSET_TIMES.earliest);
  const upTo = await offsetAt(OFFSET_TIMES.latest);
  return { from, upTo, ...(start < from && { remoteFrom: start }) };
}

function rangeText({ from, upTo, remoteFrom }: Verified): string {
  const local = from === upTo ? undefined : `from offset ${from} to ${upTo - 1}`;
  if (remoteFrom === undefined) return local ?? "all empty";
  const remote = `offsets ${remoteFrom} to ${from - 1} are in tiered storage, and not compared`;
  return `${local ?? "with no local records"}; ${remote}`;
}

function show(one: Verified, terminal: Terminal): void {
  const { topic, partition, replicas: ids, difference, problem } = one;
  const name = `${topic}-${partition}`;
  if (problem !== undefined) return terminal.remark(`${name}: ${problem}`, "warning");
  if (difference === undefined) {
    return terminal.print(`${name}: replicas ${ids.join(",")} are the same, ${rangeText(one)}`);
  }
  const { id, other, offset, what } = difference;
  const has = `replica ${id} differs from replica ${other}: it has ${what}`;
  terminal.print(`${name}: ${has}, at offset ${offset}`);
}
