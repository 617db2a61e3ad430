// The parts of a cluster's state that could not be read. They never count as healthy or as absent.

import { COMMANDS, quoted } from "../commands.ts";

export interface Unknown {
  readonly subject: "topics" | "configs" | "brokers" | "quorum" | "groups";
  /** What was lacking. */
  readonly cause: "permission" | "quorum" | "response";
  /** The affected topics, broker ids or groups; empty if even their names are unknown. */
  readonly names: readonly string[];
  /** States what is unknown and the remedy, without a final period. */
  readonly message: string;
}

export interface UnknownOptions {
  /** Proceeds although a part of the cluster's state is unknown. */
  readonly allowUnknown?: boolean | undefined;
}

export const NO_QUORUM: Unknown = {
  subject: "quorum",
  cause: "quorum",
  names: [],
  message:
    "No active controller responds, so leaders and ISRs may be out of date. Start a majority " +
    "of the controllers",
};

export const ISOLATED_BROKER: Unknown = {
  subject: "quorum",
  cause: "response",
  names: [],
  message:
    "A broker reaches no active controller, so its leaders and ISRs may be out of date. Find it " +
    `with ${quoted(COMMANDS.doctor())}`,
};

/** Explains a request that waits or has timed out. */
export const QUORUM_LOST =
  "The cluster has no active controller: start a majority of the controllers to restore the " +
  "quorum. A change that was already sent may take effect then";

export const QUORUM_DENIED: Unknown = {
  subject: "quorum",
  cause: "permission",
  names: [],
  message: "This user may not describe the controller quorum. That needs Describe on the cluster",
};

export function unresponsiveBroker(id: number): Unknown {
  const message =
    `Broker ${id} does not respond and is not fenced, so the state of its replicas is unknown. ` +
    `Check it with ${quoted(COMMANDS.doctor())}`;
  return { subject: "brokers", cause: "response", names: [`${id}`], message };
}

export function unresponsiveIds(unknown: readonly Unknown[]): number[] {
  return unknown.flatMap(({ subject, names }) => (subject === "brokers" ? names.map(Number) : []));
}

type PlanChecks = Readonly<Record<"warnings" | "obstacles", readonly string[]>>;

/** Adds each unknown part to a plan: as an obstacle, or with `allowUnknown` as a warning. */
export function withUnknown<Plan extends PlanChecks>(
  plan: Plan,
  unknown: readonly Unknown[],
  { allowUnknown = false }: UnknownOptions,
): Plan {
  const messages = unknown.map(({ message }) => message);
  if (allowUnknown) return { ...plan, unknown, warnings: [...plan.warnings, ...messages] };
  const obstacles = messages.map((message) => `${message}. Use --allow-unknown to proceed anyway`);
  return { ...plan, unknown, obstacles: [...plan.obstacles, ...obstacles] };
}
