// Faults of the network: links that drop packets, and proxies that delay them.

import { CLIENTS, type Links } from "../../harness/faults/links.ts";
import type { Pace, SlowProxy } from "../../harness/faults/slow_proxy.ts";
import type { NodeSite, Site } from "../site.ts";
import type { Fault } from "./fault.ts";
import type { Selector } from "./victims.ts";

export interface Network {
  readonly links: Links;
  hostOf(id: number): number;
}

export interface NetworkSite extends NodeSite {
  network(): Promise<Network>;
}

export interface Cut {
  /** Only what the victims send is lost. */
  readonly isOneWay?: boolean;
  /** The hosts on the other side, or "nodes" to exclude the clients. Default: all others. */
  readonly from?: readonly number[] | "nodes";
}

export function cut(select: Selector, options: Cut = {}): Fault<NetworkSite> {
  return async (run) => {
    const { isOneWay = false, from } = options;
    const { ids, name } = await select(run);
    const { links, hostOf } = await run.deployment.network();
    const inside = new Set(ids.map(hostOf));
    const others = [...new Set(run.deployment.nodes.ids.map(hostOf)).difference(inside)];
    const outside = from === "nodes" ? others : (from ?? [...others, CLIENTS]);
    const outbound = [...inside].flatMap((one) => outside.map((other) => [one, other] as const));
    const cuts = [...outbound, ...(isOneWay ? [] : outbound.map(([a, b]) => [b, a] as const))];
    for (const link of cuts) await links.cut(...link);
    return {
      what: describe(name, options),
      async heal() {
        for (const link of cuts) await links.repair(...link);
      },
    };
  };
}

function describe(victim: string, { isOneWay, from }: Cut): string {
  const peers = from === "nodes" ? "the others" : from?.map((id) => id || "clients").join(", ");
  if (isOneWay) return `what ${victim} sends${peers ? ` to ${peers}` : ""} is lost`;
  return `${victim} cut off${peers ? ` from ${peers}` : ""}`;
}

/** Applies to all traffic through the brokers' advertised addresses. */
export function slowNetwork(pace: Pace): Fault<Site & { readonly proxies: readonly SlowProxy[] }> {
  return async ({ deployment: { proxies } }) => {
    const before = new Map(proxies.map((proxy) => [proxy, proxy.pace]));
    for (const proxy of proxies) proxy.pace = pace;
    return {
      what: `${pace.delayMs} ms each way, ${pace.lostShare * 100} % lost`,
      async heal() {
        for (const [proxy, usual] of before) proxy.pace = usual;
      },
    };
  };
}
