// The parameters of one seed: the kind of application, its options, and the cluster.

import type { Random } from "@odradek/base";
import type { AssignorName, GroupProtocol, RecordOrder } from "@odradek/client";
import { between, oneOf, weighted } from "../workload/chances.ts";

/** `consumer.run`, `consumer.batches`, a hand-written transactional loop, or `kafka.processor`. */
export type Application = "run" | "batches" | "transactions" | "processor";

export const GROUP = "group";
export const HEARTBEAT_MS = 1000;
export const CALL_TIMEOUT_MS = 4000;
export const HANDLER_TIMEOUT_MS = 1200;
/** The `max.message.bytes` of the output topic. */
export const OUTPUT_BYTES_MAX = 20_000;

export interface Plan {
  readonly application: Application;
  readonly nodes: number;
  readonly transactionVersion: number;
  /** False: requests are only delayed, so no record may be processed twice. */
  readonly hasFaults: boolean;
  readonly hasSeeks: boolean;
  readonly isStatic: boolean;
  readonly partitions: number;
  readonly keysPerWriter: number;
  readonly delayedRequestsPercent: number;
  /** Each member picks one list; undefined is the default. */
  readonly assignors: readonly (readonly AssignorName[] | undefined)[];
  readonly order: RecordOrder;
  readonly concurrency: number;
  readonly maxAttempts: number;
  /** The handler always fails on every nth record. */
  readonly poisonInterval: number;
  /** A rebalance waits this long for a killed member. The longer one outlasts a shutdown. */
  readonly sessionTimeoutMs: number;
  /** Each member picks one. With both, the group migrates between them while it runs. */
  readonly protocols: readonly GroupProtocol[];
}

export function planOf(random: Random): Plan {
  const application = weighted<Application>(random, [
    [4, "run"],
    [1, "batches"],
    [2, "transactions"],
    [3, "processor"],
  ]);
  return {
    application,
    nodes: random.below(10) === 0 ? 3 : 1,
    transactionVersion: oneOf(random, [0, 2]),
    hasFaults: random.below(4) > 0,
    hasSeeks: !isExactlyOnce(application) && random.below(2) === 0,
    isStatic: random.below(5) === 0,
    partitions: between(random, 2, 6),
    keysPerWriter: between(random, 2, 8),
    delayedRequestsPercent: oneOf(random, [0, 10, 30]),
    assignors: weighted<Plan["assignors"]>(random, [
      [3, [undefined]],
      [1, [["range"]]],
      [1, [undefined, ["range", "cooperative-sticky"]]],
    ]),
    order: application === "run" && random.below(3) > 0 ? "key" : "partition",
    concurrency: oneOf(random, [1, 3, 8]),
    maxAttempts: between(random, 1, 3),
    poisonInterval: oneOf(random, [7, 20, 50]),
    sessionTimeoutMs: oneOf(random, [5000, 5000, 12_000]),
    protocols: weighted<Plan["protocols"]>(random, [
      [2, ["classic"]],
      [2, ["consumer"]],
      [1, ["classic", "consumer"]],
    ]),
  };
}

export function isExactlyOnce(application: Application): boolean {
  return application === "transactions" || application === "processor";
}
