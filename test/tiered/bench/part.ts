// The input and output of each part of the benchmark.

export interface Sizes {
  readonly backlogBytes: number;
  readonly rebuildBytes: number;
  readonly cacheBytes: number;
  readonly readers: number;
  readonly segments: number;
  readonly rounds: number;
  /** The duration of one timed phase. */
  readonly phaseMs: number;
  /** How long Kafka serves remote reads before it is measured. */
  readonly warmUpMs: number;
  /** Lines for the server.properties of every node. */
  readonly config: readonly string[];
}

/** A row of the table. Its target applies to `value / baseline`. */
export interface Result {
  readonly what: string;
  readonly value: number;
  readonly against: string;
  readonly baseline: number;
  readonly atLeast?: number;
  readonly atMost?: number;
  /** A count, which does not depend on the machine. A smoke run judges it too. */
  readonly isExact?: boolean;
}

export type Part = (sizes: Sizes) => Promise<Result[]>;
