// A join of two tables by their key. It has no state of its own.

import { wrongArgument } from "@odradek/client/internal";
import { operatorsOf, type TopologyNode } from "../engine/plan.ts";
import { type InputHandler, OPERATOR, type States, type StreamHandler } from "../engine/state.ts";
import { onlyRowOf } from "../storage/row.ts";
import { checkArgument, checkFields, FUNCTION, optional, STATES, TABLE } from "./arguments.ts";
import { unpackRecord } from "./stored_record.ts";
import { JOIN_TYPE, type JoinedPair, type JoinType } from "./stream_join.ts";
import type { LocalTable } from "./table.ts";

export interface TableJoinOptions<K, L, R, Type extends JoinType, S extends States<K>> {
  readonly left: LocalTable<K, L>;
  readonly right: LocalTable<NoInfer<K>, R>;
  /** Default: "inner". */
  readonly type?: Type;
  /** The state that the handler uses. */
  readonly state?: S;
}

export interface TableJoinEvent<K, L, R, Type extends JoinType> {
  readonly key: K;
  /** Null if the key no longer has a result. */
  readonly value: JoinedPair<L, R, Type> | null;
  /** The higher timestamp of the two sides. */
  readonly timestamp: number;
}

export function tableJoin(
  options: TableJoinOptions<unknown, unknown, unknown, JoinType, States>,
  handler: StreamHandler<TableJoinEvent<unknown, unknown, unknown, JoinType>, States>,
): TopologyNode {
  checkFields("joinTables()", options, {
    left: TABLE,
    right: TABLE,
    type: JOIN_TYPE,
    state: optional(STATES),
  });
  checkArgument("handler", handler, FUNCTION);
  const { left, right, type, state } = options;
  if (left === right) throw wrongArgument("right", right.name, "a table other than left");
  /** Whether a row of this table has a result without a partner. */
  const sufficesAlone = (table: typeof left): boolean =>
    type === "outer" || (type === "left" && table === left);
  const sideOf = (own: typeof left, other: typeof left): InputHandler => ({
    topic: own.topic,
    handle(step, raw) {
      if (step.key === null) return;
      const id = onlyRowOf(step.key);
      const entry = step.storeOf(other[OPERATOR]).get(id);
      const isDeletion = raw.value === null;
      if (entry === undefined) {
        if (!sufficesAlone(own)) return;
        if (isDeletion && step.storeOf(own[OPERATOR]).get(id) === undefined) return;
      }
      const partner = entry ? step.decode(...unpackRecord(other.topic, entry.value)) : null;
      const hasResult = !isDeletion || (entry !== undefined && sufficesAlone(other));
      const timestamp = Math.max(step.timestamp, entry?.timestamp ?? -1);
      step.emitFromRecord(
        handler,
        ({ key, value }) => {
          const pair =
            own === left ? { left: value, right: partner } : { left: partner, right: value };
          return { key, value: hasResult ? pair : null, timestamp };
        },
        state,
      );
    },
  });
  return {
    handlers: [sideOf(left, right), sideOf(right, left)],
    operators: [left[OPERATOR], right[OPERATOR], ...operatorsOf(state)],
    precedesTables: true,
  };
}
