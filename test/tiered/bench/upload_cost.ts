// Measures how the cost of an upload depends on the number of remote segments. The storage service
// runs in this process and uploads segments of one record, so nearly all cost is the manifest's.

import { seededRandom, systemClock } from "@odradek/base";
import { buildBatch } from "@odradek/protocol";
import { DATA_FOLDER, MANIFEST_FOLDER } from "@odradek/tiered/format/keys";
import { StorageService } from "@odradek/tiered/service";
import { SimulatedBucket } from "@odradek/tiered/testing/simulated_bucket";
import { PARTITION, valueIn } from "@odradek/tiered/testing/test_store";
import { CLUSTER_ID } from "../../harness/layout.ts";
import { progress } from "../progress.ts";
import type { Result, Sizes } from "./part.ts";

const LEADERSHIP = { partition: PARTITION, leaderEpoch: 0, brokerEpoch: 1 };
const BATCH = buildBatch([{ value: new Uint8Array(1) }], { timestamp: Date.now() });
/** The manifest grows and shrinks as its two lowest levels of pages fill, with this period. */
const WINDOW_MAX = 64 * 64;

export async function uploadCost({ segments }: Sizes): Promise<Result[]> {
  const { bucket, service } = startService();
  await valueIn(service.call("lead", LEADERSHIP));
  // Other listings would be cheap here, but not in a real bucket.
  bucket.intercept = ({ kind, key }) => {
    if (kind === "list" && !key.endsWith(MANIFEST_FOLDER)) throw new Error("Unexpected listing");
  };
  const tenth = Math.floor(segments / 10);
  const window = Math.min(WINDOW_MAX, Math.floor(tenth / 2));
  let count = 0;
  const totalsAt = async (end: number) => {
    while (count < end) {
      await upload(service, count++);
      if (count % tenth === 0) progress(`${count} segments`);
    }
    const { user, system } = process.cpuUsage();
    const requests = Object.values(bucket.requests).reduce((sum, one) => sum + one);
    return { requests, kB: bucket.transferredBytes.put / 1024, "CPU ms": (user + system) / 1000 };
  };
  const early = [await totalsAt(tenth - window), await totalsAt(tenth)] as const;
  const late = [await totalsAt(segments - window), await totalsAt(segments)] as const;
  service.close();
  const compare = (unit: keyof (typeof late)[0]): Result => ({
    what: `one upload with ${segments} remote segments, ${unit}`,
    value: (late[1][unit] - late[0][unit]) / window,
    against: `${tenth} segments`,
    baseline: (early[1][unit] - early[0][unit]) / window,
  });
  // A cost that is linear in the number of segments has a ratio of 10.
  return [
    { ...compare("requests"), atMost: 1.05, isExact: true },
    { ...compare("kB"), atMost: 1.5 },
    { ...compare("CPU ms"), atMost: 1.5 },
  ];
}

/** The bucket keeps only manifests, because its own listings take linear time. */
function startService(): { bucket: SimulatedBucket; service: StorageService } {
  const bucket = new SimulatedBucket({ clock: systemClock, random: seededRandom(1) });
  bucket.changed = (_, key) => key.includes(DATA_FOLDER) && bucket.objects.delete(key);
  const service = new StorageService({
    objects: bucket.connect(),
    clusterId: CLUSTER_ID,
    clock: systemClock,
    termCounter: new BigInt64Array(1),
    warn: (_, message) => progress(message),
    openSource: async (offset) => {
      const bytes = Buffer.from(BATCH);
      // The base offset and the leader epoch are outside the checksum.
      bytes.writeBigInt64BE(BigInt(offset));
      bytes.writeInt32BE(LEADERSHIP.leaderEpoch, 12);
      return {
        size: async () => bytes.length,
        read: async (target, position) => bytes.copy(target, 0, position),
        close: async () => undefined,
      };
    },
  });
  return { bucket, service };
}

async function upload(service: StorageService, offset: number): Promise<void> {
  const stored = service.call("upload", {
    ...LEADERSHIP,
    path: `${offset}`,
    sizeBytes: BATCH.length,
    startOffset: offset,
    endOffset: offset + 1,
    modifiedMs: Date.now(),
    epochs: [{ epoch: 0, startOffset: 0 }],
    aborted: [],
    producerSnapshot: new Uint8Array(0),
  });
  await valueIn(service.call("publish", { ...LEADERSHIP, ...(await valueIn(stored)) }));
}
