// The handler of `run` and of a processor. Each attempt randomly returns at once, waits, throws,
// obeys its abort signal, or ignores it and outlasts its timeout.

import {
  type ConsumerRecord,
  type HandlerContext,
  RetriableSerdeError,
  type Topic,
  topic,
} from "@odradek/client";
import type { AttemptResult } from "../checkers/client/handler_history.ts";
import { weighted } from "../workload/chances.ts";
import type { Member } from "./member.ts";
import { HANDLER_TIMEOUT_MS } from "./plan.ts";
import { INPUT, type Input } from "./topics.ts";

export interface Attempt {
  readonly record: ConsumerRecord<string, Input>;
  readonly context: HandlerContext;
  /** Performs part 0 or 1 of the work. The record is processed only if both are performed. */
  readonly perform?: (part: number) => void;
}

const BEHAVIOURS = [
  [50, "returns"],
  [30, "waits"],
  [8, "obeys its signal"],
  [6, "throws"],
  [2, "pauses and throws"],
  [1, "times out"],
] as const;

type Behaviour = (typeof BEHAVIOURS)[number][1];

export function handle(member: Member, attempt: Attempt): Promise<void> | undefined {
  const { model, process, control } = member;
  const { record, perform } = attempt;
  if (!process.isAlive) return new Promise(() => undefined);
  control.expectAllowed(record);
  const end = model.handlers.begin(process.name, record);
  const isPoison = (record.value?.id ?? 0) % model.plan.poisonInterval === 0;
  const usual = model.ending.aborted ? "returns" : weighted<Behaviour>(process.random, BEHAVIOURS);
  const behaviour = isPoison ? "throws" : usual;
  process.log("handles", `${describe(record)}: ${behaviour}`);
  perform?.(0);
  if (behaviour === "returns") {
    perform?.(1);
    return void end("done");
  }
  if (behaviour === "throws" || behaviour === "pauses and throws") {
    if (behaviour === "pauses and throws") member.pause();
    model.note(process.name, "handler failed", describe(record));
    end("failed");
    throw new Error("The handler failed on purpose");
  }
  return work(member, attempt, behaviour).then(end);
}

async function work(
  { model, process }: Member,
  { record, context, perform }: Attempt,
  behaviour: Behaviour,
): Promise<AttemptResult> {
  if (behaviour === "times out") {
    await process.sleep(HANDLER_TIMEOUT_MS + 100, 2 * HANDLER_TIMEOUT_MS);
    model.note(process.name, "handler timed out", describe(record));
    perform?.(1);
    return "timed out";
  }
  if (behaviour === "waits") await process.sleep(0, 40);
  else {
    await process.sleep(100, HANDLER_TIMEOUT_MS - 200);
    if (context.signal.aborted) {
      model.note(process.name, "handler aborted", describe(record));
      return "aborted";
    }
  }
  perform?.(1);
  return "done";
}

/** The input topic with a serde whose schema registry is sometimes unavailable. */
export function unreliableInput({ model, process, control }: Member): Topic<string, Input> {
  const decode: typeof INPUT.value.decode = (bytes, about) => {
    // With order "key", later records would overtake the target of a seek.
    const isAvailable = control.isSeeking || process.random.below(50) > 0;
    if (isAvailable) return INPUT.value.decode(bytes, about);
    model.note(process.name, "serde unavailable");
    throw new RetriableSerdeError("The schema registry is unavailable");
  };
  return topic(INPUT.name, { value: { encode: INPUT.value.encode, decode } });
}

function describe({ partition, offset, key, value }: Attempt["record"]): string {
  return `record ${value?.id} (partition ${partition}, offset ${offset}, key ${key})`;
}
