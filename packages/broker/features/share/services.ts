// The share state client and the dead-letter writer of one reactor.

import type { Clock, NodeId } from "@odradek/base";
import { type Logger, PER_RESOURCE, RareLines } from "@odradek/network";
import type { CoordinatorService } from "../../coordinators/service.ts";
import { RoutingStateClient } from "./client/client.ts";
import { LocalShareCoordinators } from "./client/local.ts";
import { RemoteShareCoordinators } from "./client/remote.ts";
import { ShareStateCounts } from "./counts.ts";
import type { DestinationServices } from "./dead_letters/destination.ts";
import { DeadLetterProducer, type DeadLetterProducerOptions } from "./dead_letters/producer.ts";
import type { DeadLetterQueue } from "./dead_letters.ts";
import type { ShareStateClient } from "../../coordinators/share_state.ts";

export interface ShareStateServicesOptions
  extends DestinationServices,
    Pick<DeadLetterProducerOptions, "logOf"> {
  readonly nodeId: NodeId;
  /** The coordinators of all reactors of this broker. */
  readonly coordinators: () => CoordinatorService;
  readonly clock: Clock;
  readonly logger: Logger;
}

export class ShareStateServices {
  readonly counts: ShareStateCounts = new ShareStateCounts();
  /** Serves the requests of other brokers. */
  readonly local: LocalShareCoordinators;
  readonly state: ShareStateClient;
  readonly deadLetters: DeadLetterQueue;
  readonly #stopping = new AbortController();

  constructor(options: ShareStateServicesOptions) {
    const { config, links, clock, logger } = options;
    const { counts } = this;
    const shared = { ...options, counts, signal: this.#stopping.signal };
    const timeoutMs = (): number => config().value("share.coordinator.write.timeout.ms");
    const remote = new RemoteShareCoordinators({ links, clock, timeoutMs });
    const local = new LocalShareCoordinators(options.coordinators, counts);
    this.local = local;
    this.state = new RoutingStateClient({
      ...shared,
      local,
      remote,
      log: new RareLines(clock, logger, PER_RESOURCE),
    });
    this.deadLetters = new DeadLetterProducer({
      ...shared,
      log: new RareLines(clock, logger, PER_RESOURCE),
    });
  }

  /** Ends all retries, so that the requests that wait for them do not delay a shutdown. */
  stop(): void {
    this.#stopping.abort();
  }
}
