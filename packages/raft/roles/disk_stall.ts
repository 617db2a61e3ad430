// A voter whose disk does not complete an operation can commit nothing. It still answers Fetch, so
// its followers would never elect another leader. It resigns, and does not campaign until the disk
// responds again.

import { majority } from "../quorum.ts";
import type { Turn } from "../turn.ts";
import { successors } from "./leader.ts";
import type { Transition } from "./role.ts";

/** False if the other voters are no majority: resigning would then only add an election. */
export function mustYield({ state, others }: Turn): boolean {
  return state.isDiskStalled && others.length >= majority(state.voters.size);
}

/** Runs after each event, because a campaign that began before the stall can still be won. */
export function resignIfStalled(turn: Turn): Transition | undefined {
  const { role } = turn.state;
  if (role.name !== "leader" || !mustYield(turn)) return undefined;
  return { to: "resigned", successors: successors(turn, role.progress) };
}
