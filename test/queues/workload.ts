// What the kill test and the simulation of jobs share: names, the handler, and the dead letters.

import { type Clock, sleep } from "@odradek/base";
import {
  type Cluster,
  DEAD_LETTER_HEADERS,
  headerText,
  type QueueContext,
  Rejected,
  text,
  topic,
} from "@odradek/client";
import { queueNames } from "@odradek/protocol/queues/names";
import { type AttemptEvent, fails, kindOf, ON_PURPOSE } from "./judge.ts";

export const GROUP = "workers";
export const JOBS = topic("jobs", { value: text });
export const NAMES = queueNames(GROUP);

const SLOW_MS = 1500;
const PLAIN_MS = 5;

export function handlerOf(clock: Clock, record: (event: AttemptEvent) => void) {
  return async (job: { readonly value: string | null }, context: QueueContext): Promise<void> => {
    const [id, { failures }] = [Number(job.value), context];
    record({ id, failures, atMs: clock.now() });
    await sleep(clock, kindOf(id) === "slow" ? SLOW_MS : PLAIN_MS);
    const result = fails(id, failures) ? "failed" : "done";
    record({ id, failures, atMs: clock.now(), result });
    if (kindOf(id) === "invalid") throw new Rejected(ON_PURPOSE);
    if (result === "failed") throw new Error(ON_PURPOSE);
  };
}

/** The message of each job's dead letter. */
export async function readLetters(kafka: Cluster): Promise<Map<number, string>> {
  const letters = new Map<number, string>();
  const source = topic(NAMES.deadLetters, { value: text });
  for await (const batch of kafka.read(source, { until: "end" })) {
    for (const letter of batch) {
      letters.set(Number(letter.value), headerText(letter, DEAD_LETTER_HEADERS.message) ?? "");
    }
  }
  return letters;
}
