// Access control at the listeners of a controller. They open before the node has its ACLs, since
// the quorum that commits them meets there. Until then only super users may do anything.

import { hasAuthorizer, LiveAuthorizer } from "@odradek/metadata/access/live_authorizer";
import type { ResolvedConfig } from "@odradek/metadata/configs/mod";
import {
  accessHooks,
  allowAll,
  type Hooks,
  type Logger,
  type ThreadCounters,
} from "@odradek/network";
import type { Controller } from "../controller.ts";
import type { Quorum } from "../quorum/quorum.ts";

export interface ControllerAccess {
  readonly config: ResolvedConfig;
  readonly controller: Pick<Controller, "image" | "prepareWith">;
  readonly quorum: Pick<Quorum, "epoch" | "hasDelivered">;
  readonly isController: boolean;
  readonly logger: Logger;
  /** Counters of the thread. */
  readonly counters: ThreadCounters | undefined;
}

export function controllerHooks(access: ControllerAccess): Hooks {
  const { config, controller, quorum, logger, counters } = access;
  if (!hasAuthorizer(config)) return allowAll;
  let isLoaded = false;
  const authorizer = new LiveAuthorizer({
    config,
    image: () => controller.image,
    // Each leader begins with a record of its own epoch. A node that has applied it has applied all
    // that was committed before.
    isLoaded: () => (isLoaded ||= quorum.hasDelivered && controller.image.epoch === quorum.epoch),
  });
  // Without that role, this thread forwards requests and authorizes none.
  if (access.isController) controller.prepareWith((image) => authorizer.prepare(image));
  return accessHooks(authorizer, { lines: logger.access, counters });
}
