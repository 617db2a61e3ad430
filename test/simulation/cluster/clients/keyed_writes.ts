// A producer of a compacted topic with small segments. Half of its records overwrite a few keys.
// The others have a key of their own, so compaction has both work to do and records to preserve.

import { reason } from "@odradek/base";
import { Admin, BrokerRefused, Producer } from "@odradek/client";
import { between } from "../../workload/chances.ts";
import { type ClientSurroundings, clusterOf, rest } from "../surroundings.ts";
import { COMPACTED, type LatestValues } from "../../checkers/storage/compaction.ts";

const NAME = "keyed";
const HOT_KEYS = 5;

export async function writeKeyed(
  surroundings: ClientSurroundings,
  latest: LatestValues,
): Promise<void> {
  const { world } = surroundings;
  const random = world.chance();
  const cluster = clusterOf(world, NAME);
  await createTopic(surroundings, new Admin(cluster), between(random, 1000, 3000));
  const producer = new Producer(cluster, { deliveryTimeoutMs: 20_000 });
  let sent = 0;
  const send = async (): Promise<void> => {
    const value = `value-${sent++}`;
    const key = random.below(2) === 0 ? `hot-${random.below(HOT_KEYS)}` : `key-${sent}`;
    try {
      const { offset } = await producer.send({ topic: COMPACTED, partition: 0, key, value });
      latest.acknowledged(key, { offset, value });
    } catch (error) {
      world.transcript.note(NAME, "failed", reason(error));
    }
  };
  while (await rest(surroundings, between(random, 100, 5000))) {
    await Promise.all(Array.from({ length: between(random, 1, 4) }, send));
  }
  await producer.close();
  cluster.close();
}

async function createTopic(
  surroundings: ClientSurroundings,
  admin: Admin,
  segmentBytes: number,
): Promise<void> {
  const configs = {
    "cleanup.policy": "compact",
    "internal.segment.bytes": String(segmentBytes),
    "min.cleanable.dirty.ratio": "0.1",
  };
  const topic = { name: COMPACTED, partitions: 1, replicationFactor: 3, configs };
  do {
    try {
      const [result] = (await admin.createTopics([topic])).values();
      if (!(result instanceof BrokerRefused) || result.error === "TOPIC_ALREADY_EXISTS") return;
    } catch (error) {
      surroundings.world.transcript.note(NAME, "failed", reason(error));
    }
  } while (await rest(surroundings, 500));
}
