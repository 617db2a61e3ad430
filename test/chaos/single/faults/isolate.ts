// A rack is cut off from the others and from the clients: in both directions, or so that only what
// it sends is lost; or from the others alone, so that clients still reach both sides. The others go
// on without it, and it must not go on without them.

import { CLIENTS } from "../../../harness/faults/links.ts";
import type { RackedCluster } from "../clusters/racked_cluster.ts";
import { type Fault, someLed } from "../fault.ts";

interface Isolation {
  /** Only what the rack sends is lost. */
  readonly isOneWay?: boolean;
  readonly sparesClients?: boolean;
  /** The rack's number is between them. */
  readonly what: readonly [string, string];
}

function isolating(isolation: Isolation): Fault {
  return {
    surroundings: { links: true },
    // Where the active controller is in that rack, the next one grants every broker a session anew,
    // which is 9 s; then clients wait up to 5 s for an answer of who leads no more.
    unavailableMsMax: 17_000,
    async begin(scene) {
      const { leader: rack } = await someLed(scene);
      const heal = await cutOff(scene.cluster, rack, isolation);
      return { what: isolation.what.join(`${rack}`), heal };
    },
  };
}

async function cutOff(
  cluster: RackedCluster,
  rack: number,
  { isOneWay = false, sparesClients = false }: Isolation,
): Promise<() => Promise<void>> {
  const { links, inside, outside: all } = await cluster.linksAround(rack);
  const outside = sparesClients ? all.filter((one) => one !== CLIENTS) : all;
  const cuts = inside.flatMap((one) =>
    outside.flatMap((other) => [[one, other], ...isOneWay ? [] : [[other, one]]] as const)
  );
  for (const [from, to] of cuts) await links.cut(from as number, to as number);
  return async () => {
    for (const [from, to] of cuts) await links.mend(from as number, to as number);
  };
}

export const isolate: Fault = isolating({ what: ["rack ", " cut off"] });
export const isolateOneWay: Fault = isolating({
  isOneWay: true,
  what: ["what rack ", " sends is lost"],
});
/** Whoever waits for the old leader to commit waits until it can ask who leads now. */
export const splitBrain: Fault = {
  ...isolating({ sparesClients: true, what: ["rack ", " cut off from the others"] }),
  unavailableMsMax: 15_000,
  countedFrom: "heal",
};
