// The parts of a cluster's state that could not be read. They never count as healthy or as absent.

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
