// Carries out the effects of group coordinators: work that is too long for one decision.

import type { Clock } from "@odradek/base";
import type { Driver } from "../coordinators/driver.ts";
import { Slices } from "../slices.ts";
import { computeTargets } from "./consumer/targets.ts";
import type { GroupTypes } from "./fold.ts";
import { computeTaskTargets } from "./streams/decide/targets.ts";

export function groupDriver({ clock }: { readonly clock: Clock }): Driver<GroupTypes> {
  return {
    async carryOut(effect, { signal }) {
      const slices = new Slices(clock, signal);
      // An effect can begin inside a decision, whose response should not wait for it.
      await slices.pause();
      switch (effect.type) {
        case "decideLater":
          return effect.command;
        case "computeTargets": {
          const { job } = effect;
          const changes = await slices.run(computeTargets(job));
          return { type: "targetsComputed", groupId: job.group.id, job, changes, written: 0 };
        }
        case "assignTasks": {
          const { job } = effect;
          const changes = await slices.run(computeTaskTargets(job));
          return { type: "tasksAssigned", groupId: job.group.id, job, changes, written: 0 };
        }
      }
    },
  };
}
