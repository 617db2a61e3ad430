// Lets a consumer's fetch without a session wait for partitions of other reactors on its own.

import { Waiters } from "../../calls/waiters.ts";
import type { FetchCall, PartitionService, WaitTerms } from "../../partitions/service.ts";
import type { Resting, Sleeper } from "../../replica/reading/rest.ts";

export interface WaitRoutes {
  readonly own: PartitionService;
  readonly serviceOf: (call: FetchCall) => PartitionService | undefined;
}

/** Returns undefined if the owners have to be asked. */
export function waitLocally(
  calls: readonly FetchCall[],
  terms: WaitTerms,
  { own, serviceOf }: WaitRoutes,
): Promise<void> | undefined {
  if (terms.resting !== undefined) return undefined;
  const waiters = new Waiters();
  let isAwake = false;
  const wake = (): void => {
    isAwake = true;
    waiters.wake();
  };
  const sleeper: Sleeper = { fetchedMs: 0, moved: () => undefined, wake };
  const wish = { terms, sleeper };
  const rests: Resting[] = [];
  const end = (): void => {
    for (const rest of rests) rest.end();
  };
  const ownCalls: FetchCall[] = [];
  for (const call of calls) {
    const service = serviceOf(call);
    if (service === own) {
      ownCalls.push(call);
      continue;
    }
    const rest = service?.rest?.(call, wish);
    if (rest === undefined) return void end();
    rests.push(rest);
  }
  const resting = { waiters, isAwake: () => isAwake };
  return own.waitForData(ownCalls, { ...terms, resting }).then(end);
}
