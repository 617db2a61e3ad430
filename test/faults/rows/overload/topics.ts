// The topics of the overload, and the records that exist before it.

import { type NewTopic, unwrap } from "@odradek/client";
import { buildBatch } from "@odradek/protocol";
import { errorName } from "@odradek/protocol/errors";
import { Produce } from "@odradek/protocol/messages/produce";
import { ensureTopics } from "../../../harness/topics.ts";
import { eventually, until } from "../../../harness/wait.ts";
import { openLink } from "../../../harness/wire/group_members.ts";
import { VERSIONS } from "../../../measure/bench/requests.ts";
import { localBytes } from "../../../tiered/local_size.ts";
import { connectTo } from "../../site.ts";
import { addressOf, FOLLOWER, LEADERS, type OverloadSite } from "./deployment.ts";

const MIB = 2 ** 20;
const [A, B] = LEADERS;
const EVERYWHERE = [
  [A, B, FOLLOWER],
  [B, A, FOLLOWER],
];
/** Limits the disk space of a run. */
const RETAINED = { "segment.bytes": `${32 * MIB}`, "retention.bytes": `${128 * MIB}` };

function replicated(name: string, configs: Record<string, string> = {}): NewTopic {
  return { name, replicas: EVERYWHERE, configs: { "min.insync.replicas": "2", ...configs } };
}

export const TOPICS = {
  large: replicated("large", RETAINED),
  small: replicated("small", RETAINED),
  keyed: replicated("keyed", {
    "cleanup.policy": "compact",
    "segment.bytes": `${MIB}`,
    "min.cleanable.dirty.ratio": "0.1",
  }),
  tiered: replicated("tiered", {
    "remote.storage.enable": "true",
    "segment.bytes": `${8 * MIB}`,
    "local.retention.bytes": "1",
  }),
  unreplicated: { name: "unreplicated", replicas: [[A], [B]] },
  acksOne: replicated("acks-one"),
  acksAll: replicated("acks-all"),
  withoutFollower: {
    ...replicated("without-follower"),
    replicas: EVERYWHERE.map((replicas) => replicas.filter((id) => id !== FOLLOWER)),
  },
  // The controller would give some of their partitions to the follower.
  offsets: replicated("__consumer_offsets", { "cleanup.policy": "compact" }),
  shareState: replicated("__share_group_state", { "retention.ms": "-1" }),
} as const satisfies Record<string, NewTopic>;

export const SHARE_GROUPS: readonly string[] = ["first", "second", "third"];
/** The offsets below this are only in the bucket. Together they exceed the tiered cache. */
export const TIERED_OFFSETS = 56;
const FILL_MS_MAX = 60_000;
const FILLS_IN_FLIGHT = 8;
const REQUEST_BYTES_MAX = 2_000_000;

/** Each leader has half of the partitions, and the follower has all. */
export function replayTopic(partitions: number): NewTopic {
  const replicas = Array.from({ length: partitions }, (_, i) => [i % 2 ? B : A, FOLLOWER]);
  return { name: "replay", replicas };
}

export async function prepareTopics(site: OverloadSite, replay: NewTopic): Promise<void> {
  await using cluster = connectTo(site.operator);
  const { admin } = cluster;
  await ensureTopics(admin, [...Object.values(TOPICS), replay]);
  // The last segments stay on disk for a while.
  await fill(site, TOPICS.tiered, { count: TIERED_OFFSETS + 10, valueBytes: 900_000 });
  await fill(site, replay, { count: 1, valueBytes: 100_000 });
  const starts = EVERYWHERE.map((_, partition) => ({
    topic: TOPICS.large.name,
    partition,
    offset: 0,
  }));
  for (const group of SHARE_GROUPS) {
    await eventually(async () =>
      (await admin.alterShareGroupOffsets(group, starts)).forEach(unwrap),
    );
  }
  for (const id of LEADERS) {
    const isTiered = async () => (await localBytes(admin, id, TOPICS.tiered.name)) < 20 * MIB;
    await until(`node ${id} has deleted its tiered segments`, isTiered);
  }
}

/** Appends `count` records to each partition, one per batch. */
async function fill(
  site: OverloadSite,
  { name, replicas = [] }: NewTopic,
  { count, valueBytes }: { readonly count: number; readonly valueBytes: number },
): Promise<void> {
  const records = buildBatch([{ value: new Uint8Array(valueBytes) }], { timestamp: Date.now() });
  const perRequest = Math.floor(REQUEST_BYTES_MAX / records.length);
  const fillLeader = async (id: number): Promise<void> => {
    using cleanup = new DisposableStack();
    const link = cleanup.adopt(await openLink(addressOf(site, id)), (open) => open.close());
    const append = async (indexes: readonly number[]): Promise<void> => {
      const topicData = [{ name, partitionData: indexes.map((index) => ({ index, records })) }];
      const request = { acks: -1, timeoutMs: FILL_MS_MAX, topicData };
      const { responses } = await link.ask(Produce, request, { versionMax: VERSIONS.produce });
      const failed = responses[0]?.partitionResponses.find(({ errorCode }) => errorCode !== 0);
      if (failed) throw new Error(`Cannot fill ${name}: ${errorName(failed.errorCode)}`);
    };
    const led = replicas.flatMap(([leader], partition) => (leader === id ? [partition] : []));
    const requests = Array.from({ length: count * Math.ceil(led.length / perRequest) }, (_, i) => {
      const first = Math.floor(i / count) * perRequest;
      return led.slice(first, first + perRequest);
    }).values();
    const send = async (): Promise<void> => {
      for (const indexes of requests) await eventually(() => append(indexes), FILL_MS_MAX);
    };
    await Promise.all(Array.from({ length: FILLS_IN_FLIGHT }, send));
  };
  await Promise.all(LEADERS.map(fillLeader));
}
