// Carries out the effects of group coordinators: work that is too long for one decision.

import type { Driver, DriverServices } from "../coordinators/driver.ts";
import { Slices } from "../slices.ts";
import { computeTargets } from "./consumer/targets.ts";
import type { GroupTypes } from "./fold.ts";
import { describeFailure, runStateOperation } from "./share/state/driver.ts";
import { computeShareTargets } from "./share/targets.ts";
import { computeTaskTargets } from "./streams/decide/targets.ts";

type GroupDriverServices = Pick<DriverServices, "clock" | "shareState" | "warn">;

export function groupDriver(services: GroupDriverServices): Driver<GroupTypes> {
  const { clock, warn } = services;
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
        case "computeShareTargets": {
          const { job } = effect;
          const changes = await slices.run(computeShareTargets(job));
          return { type: "shareTargetsComputed", groupId: job.group.id, job, changes, written: 0 };
        }
        case "changeShareState": {
          const { operation } = effect;
          const { shareState } = services;
          const result = await runStateOperation(operation, { shareState, slices, signal });
          const failure = describeFailure(operation, result);
          if (failure !== undefined && !signal.aborted) warn(failure, undefined);
          return { type: "shareStateChanged", groupId: operation.groupId, operation, result };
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
