// Producers without idempotence. Each repeats a request that has failed, so a closed connection
// leaves more records in the log than were acknowledged.

import { setTimeout as sleep } from "node:timers/promises";
import { buildBatch } from "@odradek/protocol";
import { errorName } from "@odradek/protocol/errors";
import {
  ANSWERS,
  type BatchOfSize,
  batchOf,
  produceRequest,
} from "../../../../measure/bench/requests.ts";
import { type Crowd, type CrowdOptions, cyclic } from "./crowd.ts";
import { RawClient } from "./raw_client.ts";

export interface Producers {
  readonly kind: "producers";
  readonly acks: 1 | -1;
  /** One batch of this size, or batches that have so many distinct keys together. */
  readonly content: { readonly bytes: number } | { readonly keys: number };
  /** Per connection. Default: 1. */
  readonly inFlight?: number;
  /** The speed of each connection, which then has one request in flight. Default: unlimited. */
  readonly bytesPerSecond?: number;
  /** The time between a response and the next request. Default: 0. */
  readonly pauseMs?: number;
  /** The connections beyond this number send only one request. Default: all continue. */
  readonly lasting?: number;
}

const KEYS_PER_BATCH = 20_000;
const KEY_BYTES = 16;
const PARTS_PER_SECOND = 10;

export async function produce(crowd: Crowd, options: Producers & CrowdOptions): Promise<void> {
  const { topic, acks, content, inFlight = 1, bytesPerSecond, pauseMs = 0 } = options;
  const batches = "keys" in content ? keyedBatches(content.keys) : [batchOf(content.bytes, 10_000)];
  const requestsOf = (partition: number) =>
    batches.map(({ bytes, recordCount }) => {
      const request = produceRequest(topic, bytes, acks);
      request.setPartition(partition);
      return { frame: request.frame, recordCount, partition };
    });
  const partitions = options.targets.flatMap((target) => target.partitions);
  const requests = partitions.flatMap(requestsOf);
  let sent = 0;
  await crowd.run(options, async (target, index) => {
    const own = requests.filter(({ partition }) => target.partitions.includes(partition));
    using client = await RawClient.open(target.address);
    const send = async (): Promise<void> => {
      while (!crowd.isStopping) {
        const { frame, recordCount } = cyclic(own, sent++);
        const rest = bytesPerSecond ? await trickle(client, frame, bytesPerSecond) : frame;
        const sinceMs = performance.now();
        const { head } = await client.request(rest);
        const code = head.getInt16(ANSWERS.produceErrorAt(topic));
        if (code !== 0) throw new Error(`Produce failed with ${errorName(code)}`);
        crowd.served(sinceMs, frame.length, recordCount);
        await crowd.pause(index < (options.lasting ?? Infinity) ? pauseMs : Infinity);
      }
    };
    await Promise.all(Array.from({ length: inFlight }, send));
  });
}

/** Sends all but the last part of a frame, and returns that. */
async function trickle(client: RawClient, frame: Uint8Array, bytesPerSecond: number) {
  const partBytes = bytesPerSecond / PARTS_PER_SECOND;
  let rest = frame;
  for (; rest.length > partBytes; rest = rest.subarray(partBytes)) {
    client.sendPart(rest.subarray(0, partBytes));
    await sleep(1000 / PARTS_PER_SECOND);
  }
  return rest;
}

function keyedBatches(keys: number): BatchOfSize[] {
  const value = new Uint8Array(1);
  return Array.from({ length: Math.ceil(keys / KEYS_PER_BATCH) }, (_, batch) => {
    const numbers = new Uint32Array((KEYS_PER_BATCH * KEY_BYTES) / 4);
    const records = Array.from({ length: KEYS_PER_BATCH }, (_, i) => {
      numbers[(i * KEY_BYTES) / 4] = batch * KEYS_PER_BATCH + i;
      return { key: new Uint8Array(numbers.buffer, i * KEY_BYTES, KEY_BYTES), value };
    });
    return { bytes: buildBatch(records, { timestamp: Date.now() }), recordCount: KEYS_PER_BATCH };
  });
}
