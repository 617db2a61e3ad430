// Changes of a partition's writer in which requests of the old and the new one overtake each other.
// Random delays seldom produce these orders. Each only delays requests, as a real store may.

import type { Random } from "@odradek/base";
import { oneOf } from "../../workload/chances.ts";
import { isOf } from "../faults.ts";
import type { Node } from "../outages/outage.ts";
import type { TieringContext } from "./context.ts";
import type { Hold, StoreRequest } from "./store.ts";
import { restartStorage } from "./store_faults.ts";

const POLL_MS = 100;
/** It exceeds the broker session timeout, after which an isolated leader is replaced. */
const STEP_MS_MAX = 15_000;
/** The time in which a writer acts on a response. */
const REACTION_MS = 1000;

export class Takeover {
  readonly #context: TieringContext;
  readonly #random: Random;
  readonly #undo: (() => void)[] = [];

  constructor(context: TieringContext) {
    this.#context = context;
    this.#random = context.world.chance();
  }

  async run(): Promise<void> {
    const race = oneOf(this.#random, [this.#deposedWriter, this.#lateManifest, this.#lateSweep]);
    this.#context.world.transcript.note("fault", "takeover", race.name);
    if (await race.call(this)) this.#context.coverage.count("contested takeovers");
    for (const undo of this.#undo.splice(0)) undo();
  }

  /**
   * A deposed leader publishes between its successor's listing and first manifest. Its own listing
   * may then stall after one page, while the successor deletes the keys that it has superseded.
   */
  async #deposedWriter(): Promise<boolean> {
    const { faults } = this.#context;
    const old = await this.#holdPublication();
    if (old === undefined) return false;
    const isNew = ({ node, prefix }: StoreRequest) => prefix === old.prefix && node !== old.node;
    const republication = this.#hold((one) => isNew(one) && one.step === "put manifest");
    this.#hold((one) => isNew(one) && one.step === "put data");
    this.#isolate(old.node);
    if (!(await this.#arrives(republication))) return false;
    let pagesLeft = oneOf(this.#random, [1, Infinity]);
    const listing = this.#hold(
      ({ step, node, prefix }) =>
        step === "list manifest" && node === old.node && prefix === old.prefix && pagesLeft-- <= 0,
    );
    for (const { release } of [old, republication, listing]) {
      release();
      await faults.rest(REACTION_MS);
    }
    return true;
  }

  /** A dead writer's manifest lands after its successor has swept the segment that it names. */
  async #lateManifest(): Promise<boolean> {
    const { faults, store } = this.#context;
    const old = await this.#holdPublication();
    if (old === undefined) return false;
    const uploads = this.#hold(({ step, prefix }) => step === "put data" && prefix === old.prefix);
    if (this.#random.below(2) === 0) faults.crash(this.#machine(old.node));
    else restartStorage(this.#context, old.node);
    if (!(await this.#arrives(uploads))) return false;
    await faults.rest(store.tuning.deleteDelayMs + REACTION_MS);
    old.release();
    return await faults.rest(REACTION_MS);
  }

  /** A deposed leader's sweep lists the segments that its successor has uploaded. */
  async #lateSweep(): Promise<boolean> {
    const { faults } = this.#context;
    const old = faults.some().name;
    const sweeps = this.#hold(({ step, node }) => step === "list data" && node === old);
    // Each new term begins with a sweep.
    restartStorage(this.#context, old);
    if (!(await this.#arrives(sweeps))) return false;
    const uploads = this.#hold(
      ({ step, node, prefix }) =>
        step === "put data" && node !== old && sweeps.requests.some((one) => one.prefix === prefix),
    );
    this.#isolate(old);
    const isContested = (await this.#arrives(uploads)) || (await this.#arrives(uploads));
    for (const { release } of [uploads, sweeps]) {
      release();
      await faults.rest(REACTION_MS);
    }
    return isContested;
  }

  /** Holds the next manifest that follows an upload. */
  async #holdPublication(): Promise<(StoreRequest & Hold) | undefined> {
    const uploading = new Set<string>();
    const hold: Hold = this.#hold(({ step, prefix }) => {
      if (step === "put data") uploading.add(prefix);
      return step === "put manifest" && uploading.has(prefix) && hold.requests.length === 0;
    });
    if (!(await this.#arrives(hold))) return undefined;
    const request = hold.requests[0] as StoreRequest;
    this.#context.faults.noted(request.node, `its manifest of ${request.prefix} is delayed`);
    return { ...request, ...hold };
  }

  #hold(matches: (request: StoreRequest) => boolean): Hold {
    const hold = this.#context.store.hold(matches);
    this.#undo.push(hold.release);
    return hold;
  }

  async #arrives({ requests }: Hold): Promise<boolean> {
    for (
      let ms = 0;
      ms < STEP_MS_MAX && (await this.#context.faults.rest(POLL_MS));
      ms += POLL_MS
    ) {
      if (requests.length > 0) return true;
    }
    return false;
  }

  #isolate(node: string): void {
    isolate(this.#context, this.#machine(node));
    this.#undo.push(() => this.#context.faults.repairLinks());
  }

  #machine(node: string): Node {
    return this.#context.machines.find(({ name }) => name === node) as Node;
  }
}

/** Until `repairLinks`, the machine reaches only the store. */
export function isolate({ faults }: TieringContext, machine: Node): void {
  const isInside = isOf(machine);
  faults.noted(machine.name, "is cut off from all but the store");
  faults.cutWays((from, to) => isInside(from) !== isInside(to), [machine]);
}
