// The shape of an API route. The page imports the types of all routes, so the compiler checks every
// call against its handler.

import type { Cluster } from "@odradek/client";
import type { AuditResource } from "@odradek/network/audit/event";
import { type CommandWords, commandText } from "@odradek/operations/commands";
import type { InputParser } from "./input.ts";
import type { ConsoleOptions } from "./options.ts";
import type { ClusterReadings } from "./readings/cluster_readings.ts";
import type { GroupReadings } from "./readings/group_readings.ts";
import type { ConsoleSession } from "./session.ts";
import type { ConsoleTasks } from "./tasks.ts";

export interface RouteContext {
  readonly session: ConsoleSession;
  /** Authenticated as the session's user. */
  readonly cluster: Cluster;
  /** These two may be those of another session, but have only what this user may see. */
  readonly readings: ClusterReadings;
  readonly groupReadings: GroupReadings;
  readonly tasks: ConsoleTasks;
  readonly options: ConsoleOptions;
  /** The node that serves the console. */
  readonly nodeId: number;
  /** Aborts when the browser has gone. */
  readonly signal: AbortSignal;
}

/** An ACL that a route needs. It only explains a denial: the brokers do the checking. */
export type NeededAcl =
  | readonly [operation: string, resource: "cluster"]
  | readonly [operation: string, resource: "topic" | "group" | "transactional-id", name: string];

export interface ApiRoute<Input, Output> {
  readonly input: InputParser<Input>;
  readonly needs?: (input: Input) => readonly NeededAcl[];
  /**
   * Marks a route that changes the cluster, and describes the change for the log. The text must not
   * contain secrets or the contents of records.
   */
  readonly change?: (input: Input, context: RouteContext) => string;
  /** Identifies the repeats of a change. Default: the header Idempotency-Key. */
  idempotencyKey?(input: Input): string;
  /** Marks a route that exports records, and describes the export for the audit log. */
  exported?(input: Input, output: NoInfer<Output> | undefined): Record<string, unknown>;
  /** Marks a route that shows records, and describes them for the audit log. */
  shown?(input: Input): Record<string, unknown> | undefined;
  /** The audited resources of a successful call, if they are not those of `needs`. */
  changed?(input: Input, context: RouteContext): readonly AuditResource[] | undefined;
  /** Limits the calls in flight over all sessions, if one call needs much memory. */
  readonly concurrencyMax?: number;
  run(input: Input, context: RouteContext): Promise<Output>;
}

export function route<Input, Output>(definition: ApiRoute<Input, Output>): ApiRoute<Input, Output> {
  return definition;
}

/** What a snapshot or a node's report needs. */
export const INSPECT_CLUSTER: readonly NeededAcl[] = [
  ["Describe", "cluster"],
  ["DescribeConfigs", "cluster"],
];

/** An `odradek` command line, quoted for a POSIX shell. */
export function commandLine(
  { connectionFlags }: Pick<ConsoleOptions, "connectionFlags">,
  words: CommandWords,
): string {
  return commandText([...words, ...connectionFlags]);
}
