// What the clients and checkers of one seed share.

import type { Address } from "@odradek/base";
import type { HandlerHistory } from "../checkers/client/handler_history.ts";
import type { WriteHistory } from "../checkers/client/write_history.ts";
import type { World } from "../world/world.ts";
import type { Disturbances } from "./disturbances.ts";
import type { Plan } from "./plan.ts";

/** Events that are counted. Over 100 or more seeds, each must occur. */
export const EVENTS = [
  "member joined",
  "classic protocol",
  "consumer protocol",
  "member stopped",
  "member killed",
  "member isolated",
  "request delayed",
  "request lost",
  "response lost",
  "broker killed",
  "connections cut",
  "wrong broker",
  "wrong cluster",
  "closed after acks=0",
  "partitions revoked",
  "partitions lost",
  "pause",
  "seek",
  "handler failed",
  "handler timed out",
  "handler aborted",
  "serde unavailable",
  "dead letter",
  "transaction failed",
  "producer replaced",
  "send rejected",
  "table opened",
] as const;

export type ModelEvent = (typeof EVENTS)[number];

export interface Model {
  readonly world: World;
  readonly plan: Plan;
  readonly bootstrap: readonly Address[];
  readonly disturbances: Disturbances;
  readonly writes: WriteHistory;
  readonly handlers: HandlerHistory;
  /** Aborts when the faults, the writes and the random actions end. */
  readonly ending: AbortSignal;
  /** Counts an event, and adds it to the transcript. */
  note(actor: string, event: ModelEvent, detail?: string): void;
}
