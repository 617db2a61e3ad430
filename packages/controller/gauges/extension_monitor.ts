// Logs and counts unreadable extension state on every node. The active controller also logs each
// change that blocks a rollback to Kafka, since Kafka's tools cannot warn of it, and each voter
// that does not implement the existing state.

import { type ClusterImage, EMPTY_IMAGE } from "@odradek/metadata";
import { nameOf } from "@odradek/metadata/extensions/keys";
import {
  rollbackNotice,
  unreadableMessage,
  unreadableRemedy,
} from "@odradek/metadata/extensions/messages";
import { oldVoterProblem } from "@odradek/metadata/extensions/old_nodes";
import {
  resourceOfKey,
  resourceState,
  type StateEntry,
  unreadableAmong,
} from "@odradek/metadata/extensions/stored";
import type { Circumstances } from "../decide/decision.ts";

type Logger = Record<"info" | "error", (line: string) => void>;

export class ExtensionMonitor {
  readonly #logger: Logger;
  readonly #checkedRegistrations = new WeakSet<object>();
  #configs = EMPTY_IMAGE.configs;
  #unreadableCount = 0;

  constructor(logger: Logger) {
    this.#logger = logger;
  }

  get unreadableCount(): number {
    return this.#unreadableCount;
  }

  /** Takes each committed image. The cost depends only on the resources that have changed. */
  follow({ configs }: ClusterImage, isActive: boolean): void {
    if (configs === this.#configs) return;
    const added: StateEntry[] = [];
    for (const resource of configs.changedKeys(this.#configs).values().map(resourceOfKey)) {
      const before = resourceState({ configs: this.#configs }, resource);
      const after = [...resourceState({ configs }, resource).values()];
      const unreadable = unreadableAmong(after);
      this.#unreadableCount += unreadable.length - unreadableAmong(before.values()).length;
      for (const state of unreadable) {
        if (before.get(state.key)?.decoded.ok === false) continue;
        this.#logger.error(`${unreadableMessage(state)}. ${unreadableRemedy(state)}`);
      }
      for (const state of after) if (!before.has(state.key)) added.push(state);
    }
    this.#configs = configs;
    if (isActive) this.#logBlockers(added);
  }

  /** One check per registration is enough: no such state is created beside an old voter. */
  checkVoters(image: ClusterImage, isVoter: Circumstances["isVoter"]): void {
    for (const registration of image.controllers.values()) {
      if (this.#checkedRegistrations.has(registration) || !isVoter(registration.id)) continue;
      this.#checkedRegistrations.add(registration);
      const problem = oldVoterProblem(image, registration.id);
      if (problem !== undefined) this.#logger.error(problem);
    }
  }

  #logBlockers(added: readonly StateEntry[]): void {
    for (const [kind, states] of Map.groupBy(added, ({ kind }) => kind)) {
      if (kind?.rollback.effect !== "blocks") continue;
      const names = states.map((state) => nameOf(kind, state));
      this.#logger.info(rollbackNotice(kind.rollback, names));
    }
  }
}
