// Ordinary producers beside the overload, without idempotence. The history has their records.
//
// | topic              | acks | waits for the paused follower | must be served in every second |
// |--------------------|------|-------------------------------|--------------------------------|
// | `acks-one`         | 1    | no                            | yes                            |
// | `without-follower` | all  | no: it has no replica there   | yes                            |
// | `acks-all`         | all  | until it leaves the ISR       | no                             |

import type { NewTopic } from "@odradek/client";
import type { Verdicts } from "../../../harness/verdicts.ts";
import { numbered } from "../../workloads/numbered.ts";
import type { Workload } from "../../workloads/workload.ts";
import { REQUEST_TIMEOUT_MS } from "./clients/raw_client.ts";
import { TOPICS } from "./topics.ts";

const RECORDS_PER_SECOND = 40;

export class SmallProducers {
  /** By partition that must be served: the monotonic times of its acknowledgements. */
  readonly #times = new Map<string, number[]>();
  readonly workloads: readonly Workload[] = [
    this.#producer(TOPICS.acksOne, { acks: 1, isTimed: true }),
    this.#producer(TOPICS.withoutFollower, { acks: -1, isTimed: true }),
    this.#producer(TOPICS.acksAll, { acks: -1, isTimed: false }),
  ];

  /** Checks each complete second after `sinceMs`. */
  judge(verdicts: Verdicts, sinceMs: number): void {
    const nowMs = performance.now();
    const seconds = Array.from({ length: Math.floor((nowMs - sinceMs) / 1000) }, (_, i) => i);
    for (const [partition, all] of this.#times) {
      const times = all.filter((ms) => ms >= sinceMs);
      const served = new Set(times.map((ms) => Math.floor((ms - sinceMs) / 1000)));
      const missed = seconds.filter((second) => !served.has(second));
      const gaps = [...times, nowMs].map((ms, i) => ms - (times[i - 1] ?? sinceMs));
      const seen =
        `${seconds.length - missed.length} of ${seconds.length}` +
        `${missed.length > 0 ? ` (not ${missed.join(", ")})` : ""}, ` +
        `with a longest gap of ${Math.round(Math.max(...gaps))} ms`;
      verdicts.target(`${partition} is served in every second`, missed.length === 0, seen);
    }
  }

  #producer(topic: NewTopic, { acks, isTimed }: { acks: 1 | -1; isTimed: boolean }): Workload {
    if (isTimed) topic.replicas?.forEach((_, i) => this.#times.set(`${topic.name}-${i}`, []));
    return numbered({
      topic,
      recordsPerSecond: RECORDS_PER_SECOND,
      producer: { acks, idempotent: false },
      requestTimeoutMs: REQUEST_TIMEOUT_MS,
      onAcknowledged: (i) => this.#times.get(`${topic.name}-${i}`)?.push(performance.now()),
    });
  }
}
