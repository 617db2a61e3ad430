// Faults that delay a node's system calls. They need strace.

import { slowCalls, threadNamed } from "../../harness/faults/slow_calls.ts";
import type { NodeSite } from "../site.ts";
import type { Fault } from "./fault.ts";
import { onlyNode, type Selector, stillLed } from "./victims.ts";

const REACTOR = "reactor-0";

export function slowSyncs(select: Selector, delayMs: number): Fault<NodeSite> {
  return async (run) => {
    const victims = await select(run);
    const pid = await victims.site.nodes.pidOf(onlyNode(victims));
    const heal = await slowCalls(pid, { calls: ["fsync", "fdatasync"], delayMs });
    return { what: `${victims.name} syncs for ${delayMs} ms`, site: victims.site, heal };
  };
}

/** The process lives, so only the broker can notice the stall, and must stop its heartbeats. */
export function blockReactor(select: Selector, delayMs: number): Fault<NodeSite> {
  return async (run) => {
    const victims = await select(run);
    const thread = await threadNamed(await victims.site.nodes.pidOf(onlyNode(victims)), REACTOR);
    return {
      what: `${REACTOR} of ${victims.name} stuck`,
      site: victims.site,
      check: () => stillLed(run, victims),
      heal: await slowCalls(thread, {
        calls: ["epoll_wait", "epoll_pwait"],
        delayMs,
        isOnce: true,
      }),
    };
  };
}
