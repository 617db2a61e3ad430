// Faults that send signals to nodes.

import type { Run } from "../run.ts";
import type { NodeSite } from "../site.ts";
import { withinLimit } from "../time_limit.ts";
import type { Fault } from "./fault.ts";
import type { Selector, Victims } from "./victims.ts";

/** Returns what is wrong at the end of a fault, such as `stillLed`. */
export type VictimCheck = (run: Run, victims: Victims) => Promise<string[]>;

interface Actions {
  readonly verb: string;
  begin(run: Run, site: NodeSite, id: number): unknown;
  heal(site: NodeSite, id: number): unknown;
}

function onEachVictim({ verb, begin, heal }: Actions) {
  return (select: Selector, check?: VictimCheck): Fault<NodeSite> =>
    async (run) => {
      const victims = await select(run);
      const { site, ids, name } = victims;
      await Promise.all(ids.map((id) => begin(run, site, id)));
      return {
        what: `${name} ${verb}`,
        site,
        check: async () => (await check?.(run, victims)) ?? [],
        heal: () => Promise.all(ids.map((id) => heal(site, id))),
      };
    };
}

/** SIGKILL, and then a start. */
export const kill = onEachVictim({
  verb: "killed",
  begin: (_, { nodes }, id) => nodes.kill(id),
  heal: ({ nodes }, id) => nodes.start(id),
});

/** SIGTERM, and then a start. */
export const stop = onEachVictim({
  verb: "stopped",
  begin: stopCleanly,
  heal: ({ nodes }, id) => nodes.start(id),
});

/** SIGSTOP, and then SIGCONT. */
export const suspend = onEachVictim({
  verb: "paused",
  begin: (_, { nodes }, id) => nodes.signal(id, "SIGSTOP"),
  heal: ({ nodes }, id) => nodes.signal(id, "SIGCONT"),
});

/** Fails the run unless the node exits with 0. */
export async function stopCleanly(run: Run, { nodes }: NodeSite, id: number): Promise<void> {
  const { code = 0 } = (await withinLimit(`the shutdown of node ${id}`, nodes.stop(id))) ?? {};
  if (code !== 0) run.fail(`node ${id} exited with status ${code} on SIGTERM`);
}
