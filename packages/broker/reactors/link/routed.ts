// Makes one set of services from those of all reactors: each call goes to the reactors that own
// what it is about.

import type { Uuid } from "@odradek/base";
import { callOn, type ReactorServices, servicesBy } from "./calls.ts";

export interface RoutingOptions {
  /** The number of this reactor. */
  readonly own: number;
  readonly ownerOf: (topicId: Uuid, partition: number) => number;
  /** The number of reactors that calls may go to. Default: all. */
  readonly inUse?: () => number;
  /** Called for each call that waits for another reactor. */
  readonly crossed?: () => void;
}

/** `all`: by the number of the reactor. */
export function routedOver(
  all: readonly ReactorServices[],
  { own, ownerOf, crossed, inUse = () => all.length }: RoutingOptions,
): ReactorServices {
  const circle = {
    own,
    ownerOf,
    get count() {
      return inUse();
    },
  };
  return servicesBy((call, args) =>
    call.route(
      circle,
      (reactor, part) => {
        const result = callOn(all[reactor] as ReactorServices, call, part);
        if (reactor !== own && result instanceof Promise) crossed?.();
        return result;
      },
      args,
    ),
  );
}
