// The flags of `reassign-partitions`, and which of them can stand together.

import type { Admin, Cluster } from "@odradek/client";
import type { UnknownOptions } from "@odradek/operations/snapshot/unknown";
import { Failure } from "../failure.ts";
import type { Terminal } from "../terminal.ts";

export interface ReassignFlags extends UnknownOptions {
  readonly generate?: boolean;
  readonly execute?: boolean;
  readonly verify?: boolean;
  readonly cancel?: boolean;
  readonly list?: boolean;
  readonly topicsToMoveJsonFile?: string;
  readonly brokerList?: string;
  readonly reassignmentJsonFile?: string;
  readonly additional?: boolean;
  readonly disableRackAware?: boolean;
  readonly disallowReplicationFactorChange?: boolean;
  readonly preserveThrottles?: boolean;
  readonly throttle?: number;
  readonly replicaAlterLogDirsThrottle?: number;
  readonly timeout?: number;
  readonly wait?: boolean;
  readonly json?: boolean;
}

/** What the actions work with. */
export interface ReassignContext {
  readonly cluster: Cluster;
  readonly admin: Admin;
  /** The unfenced brokers that do not respond. Only the first call probes them. */
  readonly unresponsive: () => Promise<readonly number[]>;
  readonly flags: ReassignFlags;
  readonly terminal: Terminal;
}

type Flag = keyof ReassignFlags;

interface Use {
  readonly needs: readonly Flag[];
  readonly takes: readonly Flag[];
}

const MOVES: Use = { needs: ["reassignmentJsonFile"], takes: ["preserveThrottles", "timeout"] };

/** By action. */
const USES = {
  generate: { needs: ["brokerList"], takes: ["topicsToMoveJsonFile", "disableRackAware"] },
  execute: {
    needs: ["reassignmentJsonFile"],
    takes: [
      ...["additional", "disallowReplicationFactorChange", "preserveThrottles"] as const,
      ...["throttle", "replicaAlterLogDirsThrottle", "timeout", "wait"] as const,
    ],
  },
  verify: { ...MOVES, takes: [...MOVES.takes, "wait"] },
  cancel: MOVES,
  list: { needs: [], takes: [] },
} satisfies Readonly<Record<string, Use>>;

export type Action = keyof typeof USES;

const ACTIONS = Object.keys(USES) as Action[];
const OF_ALL: readonly Flag[] = ["json"];
const SPECIAL = new Set<string>(Object.values(USES).flatMap(({ needs, takes }) => [
  ...needs,
  ...takes,
]));

/** The flags that are specific to an action, as they are typed. */
export function flagsOf(action: Action): string[] {
  const { needs, takes }: Use = USES[action];
  return [...needs, ...takes].map((name) => `--${flagText(name)}`);
}

/** The one that is asked for. Failure if the others do not go with it. */
export function actionOf(flags: ReassignFlags): Action {
  const asked = ACTIONS.filter((name) => flags[name] === true);
  const [action] = asked;
  if (action === undefined || asked.length > 1) {
    const all = ACTIONS.map((name) => `--${name}`).join(", ");
    throw new Failure(`Command must include exactly one action: ${all}`);
  }
  const { needs, takes }: Use = USES[action];
  const missing = needs.find((name) => flags[name] === undefined);
  if (missing !== undefined) {
    throw new Failure(`Missing required argument "[${flagText(missing)}]"`);
  }
  const wrong = (Object.keys(flags) as Flag[]).find((name) =>
    SPECIAL.has(name) && ![...needs, ...takes, ...OF_ALL].includes(name)
  );
  if (wrong !== undefined) {
    throw new Failure(`Option "[${flagText(wrong)}]" can't be used with action "[${action}]"`);
  }
  return action;
}

function flagText(name: string): string {
  return name.replaceAll(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`);
}
