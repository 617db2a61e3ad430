// Requests that name many items are answered for each one: it is done or refused. Items that may
// still succeed are asked for again; the others keep their outcome.

import type { CallOptions, Connections } from "../cluster/connections.ts";
import { BrokerRefused, noAnswer } from "../refused.ts";
import { checkArray } from "../settings.ts";

/** The result for one item of a request, or the error with which a broker rejected it. */
export type Outcome<Done> = Done | BrokerRefused;

/** Returns the result of an outcome, or throws its BrokerRefused. Throws for undefined, too. */
export function unwrap<Done>(outcome: Outcome<Done> | undefined): Done {
  if (outcome instanceof BrokerRefused) throw outcome;
  if (outcome === undefined) throw noAnswer();
  return outcome;
}

export interface Settling<Item, Done> extends CallOptions {
  readonly items: readonly Item[];
  /** Whether a refused item is asked for again. Default: if its error is retriable. */
  readonly passes?: (refusal: BrokerRefused) => boolean;
  /** Sends one request for the items that are left. */
  readonly ask: (items: readonly Item[]) => Promise<ReadonlyMap<Item, Outcome<Done>>>;
}

/**
 * Whether a change has certainly not been made and may be asked for again. An unknown topic does
 * not appear by itself, and a change that timed out may have been made.
 */
export function isNotYetDone({ error }: BrokerRefused): boolean {
  return error === "NOT_CONTROLLER" || error === "THROTTLING_QUOTA_EXCEEDED";
}

/** The last outcome of each item. Throws Fault "network" if no broker can be reached. */
export async function settle<Item, Done>(
  cluster: Connections,
  { items, ask, passes = (refusal) => refusal.isRetriable, ...options }: Settling<Item, Done>,
): Promise<Map<Item, Outcome<Done>>> {
  checkArray("argument", items);
  const outcomes = new Map<Item, Outcome<Done>>();
  const passing = (one: Outcome<Done> | undefined): BrokerRefused | undefined =>
    one instanceof BrokerRefused && passes(one) ? one : undefined;
  let left = items;
  try {
    await cluster.persist(async () => {
      const answers = left.length === 0 ? new Map<Item, Outcome<Done>>() : await ask(left);
      for (const [item, outcome] of answers) outcomes.set(item, outcome);
      left = left.filter((item) => passing(outcomes.get(item)) !== undefined);
      const refusal = left.length > 0 ? passing(outcomes.get(left[0] as Item)) : undefined;
      if (refusal !== undefined) throw refusal;
    }, options);
  } catch (error) {
    // The time is up: refused items keep their last refusal.
    if (!(error instanceof BrokerRefused) || outcomes.size === 0) throw error;
  }
  return outcomes;
}
