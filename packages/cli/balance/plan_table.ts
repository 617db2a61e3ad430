// Prints the load of each broker before and after a plan, and on request every move.

import type { BalancePlan, BrokerChange, BrokerLoad } from "@odradek/metadata/balancing/types";
import { partitionName } from "@odradek/operations/snapshot/snapshot";
import { sizeText } from "@odradek/operations/texts";
import { type Column, NONE, printTable } from "../groups/table.ts";
import type { Terminal } from "../terminal.ts";

export function printLoads({ brokers }: BalancePlan, terminal: Terminal): void {
  const hasTraffic = brokers.some(({ before }) => before.bytesPerSecond > 0);
  const rows = brokers.map((broker) => [
    broker.id,
    broker.rack ?? NONE,
    changeText(broker, ({ replicas }) => `${replicas}`),
    changeText(broker, ({ leaders }) => `${leaders}`),
    changeText(broker, ({ bytes }) => sizeText(bytes)),
    ...(hasTraffic ? [changeText(broker, (load) => `${sizeText(load.bytesPerSecond)}/s`)] : []),
  ]);
  const titles = ["BROKER", "RACK", "REPLICAS", "LEADERS", "SIZE"];
  printTable(terminal, columns(...titles, ...(hasTraffic ? ["TRAFFIC"] : [])), rows);
  terminal.print("");
}

export function printMoves({ moves, directoryMoves }: BalancePlan, terminal: Terminal): void {
  const rows = [
    ...moves.map((one) => [partitionName(one), `${one.from}`, `${one.to}`, sizeText(one.bytes)]),
    ...directoryMoves.map((one) => [
      partitionName(one),
      one.from === null ? NONE : `${one.broker}:${one.from}`,
      `${one.broker}:${one.to}`,
      sizeText(one.bytes),
    ]),
  ];
  if (rows.length === 0) return;
  printTable(terminal, columns("PARTITION", "FROM", "TO", "COPY"), rows);
  terminal.print("");
}

function changeText({ before, after }: BrokerChange, textOf: (load: BrokerLoad) => string): string {
  return textOf(before) === textOf(after) ? textOf(after) : `${textOf(before)} -> ${textOf(after)}`;
}

function columns(...titles: string[]): Column[] {
  return titles.map((title, i) => ({
    title,
    width: title.length,
    isRagged: i === titles.length - 1,
  }));
}
