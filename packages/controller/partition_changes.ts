// Requests that create or delete partitions, within what the quotas of their clients allow.

import {
  type ClientQuotaImages,
  type ClusterImage,
  EMPTY_IMAGE,
  quotaLookup,
} from "@odradek/metadata";
import type { ClientQuotas, RequestContext } from "@odradek/network";
import type { Controller } from "./controller.ts";
import { ChangeBudget } from "./decide/change_budget.ts";
import type { Circumstances, SlicedDecision } from "./decide/decision.ts";

/** A decision that takes each partition from the client's budget. */
export type BudgetedDecision<Reply> = (
  next: ClusterImage,
  given: Circumstances,
  budget: ChangeBudget,
) => SlicedDecision<Reply>;

export interface ChangesAnswer<Reply> {
  readonly reply: Reply;
  /** How long the client has to wait, in ms. */
  readonly throttleTimeMs: number;
}

export class PartitionChanges {
  readonly #controller: Controller;
  readonly #quotas: ClientQuotas;
  #followed: ClientQuotaImages = EMPTY_IMAGE.clientQuotas;

  constructor(controller: Controller, quotas: ClientQuotas) {
    this.#controller = controller;
    this.#quotas = quotas;
  }

  /**
   * Decides as `Controller.decide` does. Clients whose requests are older than `strictSince` do not
   * know the refusal: all is done for them, and they only have to wait.
   */
  async decide<Reply>(
    context: RequestContext,
    strictSince: number,
    decision: BudgetedDecision<Reply>,
  ): Promise<ChangesAnswer<Reply>> {
    const isStrict = context.version >= strictSince;
    let throttleTimeMs = 0;
    const quotas = this.#quotas;
    function* charged(next: ClusterImage, given: Circumstances): SlicedDecision<Reply> {
      const budget = new ChangeBudget(quotas.changesLeft(context), isStrict);
      const decided = yield* decision(next, given, budget);
      const isThrottled = !isStrict || budget.isExceeded;
      throttleTimeMs = quotas.changed(context, budget.taken, isThrottled);
      return decided;
    }
    const reply = await this.#controller.decide((next, given) => {
      this.#follow(next);
      return charged(next, given);
    });
    return { reply, throttleTimeMs };
  }

  #follow({ clientQuotas }: ClusterImage): void {
    if (clientQuotas === this.#followed) return;
    this.#followed = clientQuotas;
    this.#quotas.follow(quotaLookup(clientQuotas));
  }
}
