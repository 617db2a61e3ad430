// What a test wants the next requests to meet: a refusal, a late answer, or a connection that ends.

import { type Clock, sleep } from "@odradek/base";
import type { ConnectionFacts, Endpoint, RequestContext } from "@odradek/network";
import { LOCAL } from "@odradek/network/local/sockets";
import type { ApiName } from "@odradek/protocol/apis";
import { type ErrorName, errors } from "@odradek/protocol/errors";
import { Refusal } from "@odradek/protocol/refusal";

export type PlannedFault =
  | { readonly kind: "refuse"; readonly error: ErrorName }
  | { readonly kind: "delay"; readonly ms: number }
  | { readonly kind: "disconnect" };

interface Plan {
  readonly fault: PlannedFault;
  /** The number of requests that are still to meet it. */
  left: number;
}

export interface PlannedFaultsOptions {
  readonly clock: Clock;
  /** Ends a connection at once. */
  readonly cut: (connection: ConnectionFacts) => void;
}

export class PlannedFaults {
  readonly #options: PlannedFaultsOptions;
  /** By API, in the order in which the test wanted them. */
  readonly #plans = new Map<string, Plan[]>();

  constructor(options: PlannedFaultsOptions) {
    this.#options = options;
  }

  /** Throws RangeError if the broker does not serve the API, or for a wrong error or number. */
  plan(api: ApiName, fault: PlannedFault, times: number): void {
    const plans = this.#plans.get(api);
    if (plans === undefined) {
      const known = [...this.#plans.keys()].sort().join(", ");
      throw new RangeError(`Cannot ${fault.kind} ${api}: the broker supports ${known}`);
    }
    if (fault.kind === "refuse" && !Object.hasOwn(errors, fault.error)) {
      const remedy = 'expected a Kafka error name, such as "NOT_ENOUGH_REPLICAS"';
      throw new RangeError(`Cannot refuse ${api} with ${fault.error}: ${remedy}`);
    }
    if (fault.kind === "delay" && !(fault.ms >= 0)) {
      throw new RangeError(`Cannot delay ${api} by ${fault.ms} ms`);
    }
    if (!(times >= 1)) throw new RangeError(`Cannot ${fault.kind} ${api} ${times} times`);
    plans.push({ fault, left: times });
  }

  /** An endpoint whose requests meet what is planned for them. */
  readonly interpose = (endpoint: Endpoint): Endpoint => {
    const plans: Plan[] = [];
    this.#plans.set(endpoint.api.name, plans);
    return {
      ...endpoint,
      handle: (request, context) => {
        // What comes from within the process is no client's request.
        const isOwn = context.connection.clientAddress === LOCAL.host;
        const fault = isOwn ? undefined : take(plans);
        const handle = (): unknown => endpoint.handle(request, context);
        if (fault === undefined) return handle();
        if (fault.kind === "refuse") throw new Refusal(fault.error);
        return this.#meet(fault, handle, context);
      },
    };
  };

  /** The request is carried out, and the client does not know it. */
  async #meet(
    fault: Exclude<PlannedFault, { kind: "refuse" }>,
    handle: () => unknown,
    { connection, signal }: RequestContext,
  ): Promise<unknown> {
    const { clock, cut } = this.#options;
    try {
      return await handle();
    } finally {
      if (fault.kind === "disconnect") cut(connection);
      // No client waits for a response when the connection has ended.
      else await sleep(clock, fault.ms, signal).catch(() => undefined);
    }
  }
}

function take(plans: Plan[]): PlannedFault | undefined {
  const [plan] = plans;
  if (plan === undefined) return undefined;
  if (--plan.left <= 0) plans.shift();
  return plan.fault;
}
