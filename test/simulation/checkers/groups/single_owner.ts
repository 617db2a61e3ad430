// No two members of a group own the same resource at the same time: a partition, an active task, or
// the state directory of a task in one process.

import type { World } from "../../world/world.ts";

const CHECKER = "single_owner";

interface Claim {
  readonly resources: ReadonlySet<string>;
  /** Monotonic ms until which the coordinator cannot have removed the member. */
  readonly leaseEndMs: number;
}

export class SingleOwner {
  readonly #world: World;
  /** By member name. */
  readonly #claims = new Map<string, Claim>();

  constructor(world: World) {
    this.#world = world;
  }

  /** Adds resources to those that the member owns, and sets the end of its lease. */
  claim(member: string, added: readonly string[], leaseEndMs: number): void {
    const resources = new Set([...(this.#claims.get(member)?.resources ?? []), ...added]);
    this.#claims.set(member, { resources, leaseEndMs });
    const now = this.#world.clock.monotonic();
    if (leaseEndMs <= now) return;
    for (const [other, claim] of this.#claims) {
      if (other === member || claim.leaseEndMs <= now) continue;
      const [shared] = resources.intersection(claim.resources);
      if (shared === undefined) continue;
      this.#world.fail(CHECKER, `${member} has received ${shared}, which ${other} still owns`);
    }
  }

  /** Releases all of the member's resources except `kept`. */
  retain(member: string, kept: readonly string[]): void {
    const claim = this.#claims.get(member);
    const resources = claim?.resources.intersection(new Set(kept));
    if (claim !== undefined && resources?.size) this.#claims.set(member, { ...claim, resources });
    else this.#claims.delete(member);
  }
}
