// Reads the timestamps of records from partition leaders, with Fetch requests.

import { Fault, keyOf, safeInteger } from "@odradek/base";
import { BrokerRefused, type Cluster, OFFSET_TIMES } from "@odradek/client";
import {
  type FetchedPartition,
  fetchDraft,
  fetchedIn,
  fetchVersionMax,
} from "@odradek/client/consumer/fetch_request";
import { askLeaderForOffsets } from "@odradek/client/consumer/offsets";
import { errors } from "@odradek/protocol/errors";
import { Fetch } from "@odradek/protocol/messages/fetch";
import { findRecordTime } from "@odradek/protocol/records/decoding/record_time";
import { Malformed } from "@odradek/protocol/wire/malformed";
import { missingPermissions } from "../assessment/permissions.ts";
import { lookUpOffsets, offsetsIn, queriesFor } from "./log_offsets.ts";
import { type Position, positionKey, type RecordTimes } from "./record_times.ts";

interface Search extends Position {
  /** The `positionKey` of the position at which the search began. */
  readonly key: string;
}

/** Enough for a batch of the default `batch.size`. */
const FIRST_READ_BYTES = 17 * 1024;
const RESPONSE_BYTES_MAX = 4 * 1024 * 1024;
const REQUESTS_MAX = 200;
const TIMEOUT_MS = 5000;

/**
 * Reads the positions in their order until about `bytesMax` have been fetched. Needs Read on the
 * topics. Positions whose leader is down or rejects the request are left out.
 */
export async function fetchRecordTimes(
  cluster: Cluster,
  wanted: readonly Position[],
  bytesMax: number,
): Promise<RecordTimes> {
  // A denied fetch would be logged, and become a finding.
  const required = wanted.map(({ topic }) => ({ operation: "Read", topic }) as const);
  const denied = new Set((await missingPermissions(cluster, required)).map(({ topic }) => topic));
  const positions = wanted.filter(({ topic }) => !denied.has(topic));
  if (positions.length === 0) return new Map();
  for (const { topic } of positions) cluster.use(topic);
  await cluster.refresh();
  const { topics } = cluster.view;
  const byLeader = Map.groupBy(
    positions.map((one): Search => ({ ...one, key: positionKey(one) })),
    ({ topic, partition }) => topics.get(topic)?.partitions[partition]?.leader,
  );
  const times = new Map<string, number | null>();
  const search = async (leader: number, searches: readonly Search[]): Promise<void> => {
    try {
      await new LeaderSearch(cluster, leader, times).run(searches, bytesMax / byLeader.size);
    } catch (error) {
      if (!(error instanceof Fault || error instanceof BrokerRefused)) throw error;
      cluster.noteFailure(error);
    }
  };
  await Promise.all(
    [...byLeader].map(([leader, some]) => leader !== undefined && search(leader, some)),
  );
  return times;
}

/**
 * As `fetchRecordTimes`, but it makes no broker read from tiered storage: a remote record counts as
 * the first local one, and is left out if there is none.
 */
export async function fetchLocalRecordTimes(
  cluster: Cluster,
  wanted: readonly Position[],
  { bytesMax, isTiered }: { readonly bytesMax: number; isTiered(topic: string): boolean },
): Promise<RecordTimes> {
  const tiered = new Map(wanted.filter(({ topic }) => isTiered(topic)).map((p) => [keyOf(p), p]));
  if (tiered.size === 0) return await fetchRecordTimes(cluster, wanted, bytesMax);
  const queries = queriesFor([...tiered.values()], "earliest-local");
  const starts = offsetsIn(await lookUpOffsets(cluster, queries));
  const substitutes = wanted.flatMap((position) => {
    const start = isTiered(position.topic) ? starts.get(keyOf(position)) : 0;
    if (start === undefined) return [];
    return [{ ...position, offset: Math.max(position.offset, start), position }];
  });
  const found = await fetchRecordTimes(cluster, substitutes, bytesMax);
  const times = new Map<string, number | null>();
  for (const { position, ...substitute } of substitutes) {
    const time = found.get(positionKey(substitute));
    if (time === undefined || (time === null && substitute.offset > position.offset)) continue;
    times.set(positionKey(position), time);
  }
  return times;
}

class LeaderSearch {
  readonly #cluster: Cluster;
  readonly #leader: number;
  readonly #times: Map<string, number | null>;

  constructor(cluster: Cluster, leader: number, times: Map<string, number | null>) {
    this.#cluster = cluster;
    this.#leader = leader;
    this.#times = times;
  }

  /** A broker returns the first partition's batch whatever its size, so each request advances. */
  async run(searches: readonly Search[], bytesMax: number): Promise<void> {
    let pending = searches;
    let partitionBytesMax = FIRST_READ_BYTES;
    let bytesLeft = bytesMax;
    for (let i = 0; i < REQUESTS_MAX && pending.length > 0 && bytesLeft > 0; i++) {
      const responseBytes = Math.min(bytesLeft, RESPONSE_BYTES_MAX);
      const { now, later } = nextRequest(pending, Math.ceil(responseBytes / partitionBytesMax));
      const responseOf = await this.#fetch(now, partitionBytesMax);
      // Without any records, a search that stays at its offset is waiting for tiered storage.
      const isStalled = now.every((search) => !responseOf(search)?.records?.length);
      const unfinished: Search[] = [];
      for (const search of now) {
        const response = responseOf(search);
        bytesLeft -= response?.records?.length ?? 0;
        const next = response && (await this.#advance(search, response));
        if (next !== undefined && !(isStalled && next === search)) unfinished.push(next);
      }
      // A search that has not moved has met a batch that is larger than the limit.
      if (unfinished.some((one) => now.includes(one))) {
        partitionBytesMax = Math.min(4 * partitionBytesMax, RESPONSE_BYTES_MAX);
      }
      pending = [...unfinished, ...later];
    }
  }

  async #fetch(searches: readonly Search[], partitionBytesMax: number) {
    const link = await this.#cluster.link({ node: this.#leader });
    const { view } = this.#cluster;
    const request = fetchDraft(searches, view, {
      maxWaitMs: 0,
      minBytes: 0,
      maxBytes: RESPONSE_BYTES_MAX,
      partitionBytesMax,
      isolationLevel: "read_uncommitted",
    });
    const versionMax = fetchVersionMax(searches, view);
    return fetchedIn(await link.ask(Fetch, request, { versionMax, timeoutMs: TIMEOUT_MS }), view);
  }

  /** Records the result, or returns the search that is to continue. */
  async #advance(search: Search, response: FetchedPartition): Promise<Search | undefined> {
    if (response.errorCode === errors.OFFSET_OUT_OF_RANGE.code)
      return await this.#fromStart(search);
    if (response.errorCode !== 0) return undefined;
    try {
      const found = findRecordTime(response.records ?? new Uint8Array(0), search.offset);
      if ("timestamp" in found) this.#times.set(search.key, found.timestamp);
      else if (found.nextOffset >= safeInteger(response.highWatermark)) {
        this.#times.set(search.key, null);
      } else {
        return found.nextOffset === search.offset
          ? search
          : { ...search, offset: found.nextOffset };
      }
    } catch (error) {
      if (!(error instanceof Malformed)) throw error;
    }
    return undefined;
  }

  /** If retention has deleted the record, the oldest one that is left counts. */
  async #fromStart(search: Search): Promise<Search | undefined> {
    const query = { ...search, timestamp: OFFSET_TIMES.earliest };
    const starts = await askLeaderForOffsets(this.#cluster, [query], { leader: this.#leader });
    const start = starts.get(query);
    if (start === undefined || start instanceof BrokerRefused) return undefined;
    return start.offset > search.offset ? { ...search, offset: start.offset } : undefined;
  }
}

/** A request can name a partition only once. */
function nextRequest(pending: readonly Search[], count: number): Record<"now" | "later", Search[]> {
  const now = new Map<string, Search>();
  const later: Search[] = [];
  for (const search of pending) {
    if (now.size < count && !now.has(keyOf(search))) now.set(keyOf(search), search);
    else later.push(search);
  }
  return { now: [...now.values()], later };
}
