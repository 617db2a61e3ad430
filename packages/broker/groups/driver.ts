// Carries out the effects of group coordinators: work that is too long for one decision.

import { expiryEvent } from "./offsets/offset_expiry.ts";
import type { Driver, DriverServices } from "../coordinators/driver.ts";
import { Slices } from "../calls/slices.ts";
import type { GroupTypes } from "./fold.ts";
import { computeTargets } from "./group_types.ts";
import { timeoutMessage } from "./member_timeouts.ts";
import { LogStartLookups, type LogStartServices } from "./offsets/log_starts.ts";
import { describeFailure, runStateOperation } from "./share/state/driver.ts";

type GroupDriverServices = LogStartServices & Pick<DriverServices, "shareState" | "warn" | "audit">;

export function groupDriver(services: GroupDriverServices): Driver<GroupTypes> {
  const { clock, warn } = services;
  const lookups = new LogStartLookups(services);
  return {
    async carryOut(effect, { signal }) {
      if (effect.type === "offsetsExpired") return void services.audit?.record(expiryEvent(effect));
      if (effect.type === "memberTimedOut") {
        const line = { level: "info", fields: {}, text: timeoutMessage(effect) } as const;
        return void services.lines?.write(`${effect.groupId} ${effect.member.id}`, line);
      }
      const slices = new Slices(clock, signal);
      // An effect can begin inside a decision, whose response should not wait for it.
      await slices.pause();
      switch (effect.type) {
        case "decideLater":
          return effect.command;
        case "findLogStarts": {
          const logStarts = await lookups.startsOf(effect.topics);
          return { type: "expire", groupId: effect.groupId, logStarts };
        }
        case "computeTargets":
          return await slices.run(computeTargets(effect.job));
        case "changeShareState": {
          const { operation } = effect;
          const { shareState } = services;
          const result = await runStateOperation(operation, { shareState, slices, signal });
          const failure = describeFailure(operation, result);
          if (failure !== undefined && !signal.aborted) warn(failure, undefined);
          return { type: "shareStateChanged", groupId: operation.groupId, operation, result };
        }
      }
    },
  };
}
