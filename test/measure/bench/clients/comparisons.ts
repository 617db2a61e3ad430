// Which clients the tables set against each other.

import type { ClientKind, MeasuredClient } from "./clients.ts";

export interface Comparison {
  readonly own: string;
  /** The best of them counts, in each row and round. */
  readonly others: readonly string[];
  /** Heads its column. */
  readonly name: string;
}

type Named = Pick<MeasuredClient, "name" | "kind">;

const OURS = "@odradek/client";
const FACADE = "@odradek/kafkajs";

/** Those for which all are measured. */
export function comparisonsOf(clients: readonly Named[]): Comparison[] {
  const namesOf = (...kinds: readonly ClientKind[]): string[] =>
    clients.filter(({ kind }) => kinds.includes(kind)).map(({ name }) => name);
  const hasNative = namesOf("native").length > 0;
  const all: Comparison[] = [
    { own: OURS, others: namesOf("javascript", "native"), name: "ours / best other" },
    ...(hasNative
      ? [{ own: OURS, others: namesOf("javascript"), name: "ours / best in JavaScript" }]
      : []),
    { own: FACADE, others: ["kafkajs"], name: `${FACADE} / kafkajs` },
  ];
  const isMeasured = (one: string): boolean => clients.some(({ name }) => name === one);
  return all.filter(({ own, others }) => isMeasured(own) && others.some(isMeasured));
}
