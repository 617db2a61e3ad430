// One of two reactors, in a thread of its own: a loop that runs what is to be done, and the rings'
// own code, as in a node.

import { type MessagePort, receiveMessageOnPort } from "node:worker_threads";
import { seededRandom, systemClock } from "@odradek/base";
import { TailRing } from "@odradek/log/reading/tail";
import { RingPolling } from "@odradek/broker/reactors/ring/polling";
import { RingLink } from "@odradek/broker/reactors/ring/ring_link";
import type { RingMessage } from "@odradek/broker/reactors/ring/sender";
import type { Failure } from "../run/outcome.ts";
import { Asker, type SentValue } from "./asker.ts";
import { Owner } from "./owner.ts";
import { type Broken, check, checkFilled, takeBroken } from "./promises.ts";
import { BROKEN, DONE, type Standing, SteppedWords, Turns } from "./turns.ts";

/** What both have of one life. */
export interface Life {
  readonly seed: number;
  /** For each direction. */
  readonly rings: readonly [SharedArrayBuffer, SharedArrayBuffer];
  readonly turns: SharedArrayBuffer;
}

export interface Lived {
  readonly answered: number;
  readonly handedOver: number;
  readonly isStopped: boolean;
  readonly failure: Failure | undefined;
}

/** Turns of a loop: a life takes hundreds. */
const TURNS_MAX = 200_000;
const STOP = "stop";

export class Side {
  readonly #port: MessagePort;
  readonly #number: 0 | 1;
  readonly #turns: Turns;
  readonly #random;
  readonly #link: RingLink;
  readonly #owner: Owner;
  readonly #asker: Asker;
  /** Callbacks for the next event loop iteration. */
  #soon: (() => void)[] = [];
  readonly #later: (() => void)[] = [];
  /** After so many turns it stops; undefined: it does not. */
  readonly #stopAfter: number | undefined;
  #isStopped = false;
  /** A life has few times with much to do, or many with little. */
  readonly #callsMax: number;
  /** As last seen. */
  #rests = 0;

  constructor({ seed, rings, turns }: Life, port: MessagePort, number: 0 | 1) {
    const random = seededRandom(seed * 2 + number);
    const later = (task: () => void): void => void this.#later.push(task);
    this.#port = port;
    this.#number = number;
    this.#random = random;
    this.#turns = new Turns(turns, { side: number, random });
    const [outgoing, incoming] = (number === 0 ? rings : [...rings].reverse()).map((buffer) => ({
      buffer,
      words: new SteppedWords(buffer, this.#turns),
    })) as [never, never];
    this.#owner = new Owner(random, later);
    const soon = (task: () => void): void => void this.#soon.push(task);
    this.#link = new RingLink({
      outgoing,
      incoming,
      post: (message) => port.postMessage(message, message === 0 ? [] : [message]),
      polling: new RingPolling({ soon }),
      windows: { view: ({ start }) => this.#borrowed(start), end: () => undefined },
      tails: { clock: systemClock, memory: new TailRing() },
      take: (value) => {
        const { number, content } = value as SentValue;
        this.#owner.cameIn(number);
        checkFilled(content, number, "when it comes");
      },
    });
    const bytes = rings[0].byteLength;
    const isOneWay = seed % 5 === 0;
    this.#asker = new Asker({ random, later, link: this.#link, bytes, isOneWay });
    this.#callsMax = isOneWay ? 200 : ([2, 5, 40][seed % 3] as number);
    this.#stopAfter = number === 1 && seed % 4 === 0 ? random.below(300) : undefined;
  }

  #borrowed(start: number): Uint8Array {
    return new Uint8Array(start > 0 ? 1 : 0);
  }

  async live(): Promise<Lived> {
    this.#turns.wait();
    takeBroken();
    let failure: Failure | undefined;
    try {
      this.#link.serve(this.#owner);
      for (let turn = 0; !this.#turns.isOver; turn++) {
        check(turn < TURNS_MAX, "sleep", "It never comes to rest");
        if (turn === this.#stopAfter) this.#stop();
        if (this.#turn()) this.#turns.busy();
        else if (this.#turns.idle(this.#standing())) this.#rest();
        // All that has been promised meanwhile.
        await new Promise((resolve) => setImmediate(resolve));
        const broken = takeBroken();
        if (broken !== undefined) throw broken;
      }
      if (!this.#turns.isBroken) this.#checkEnd();
    } catch (error) {
      const { checker = "invariants", message } = error as Partial<Broken> & Error;
      failure = { checker, message };
      this.#turns.endLife(BROKEN);
    }
    this.#turns.leave();
    const { handedOver } = this.#turns;
    return { answered: this.#asker.answered, handedOver, isStopped: this.#isStopped, failure };
  }

  /** False: there was nothing to do. */
  #turn(): boolean {
    if (this.#turns.rests > this.#rests) {
      this.#rests = this.#turns.rests;
      this.#asker.goOn(1 + this.#random.below(this.#callsMax));
    }
    const got = receiveMessageOnPort(this.#port)?.message as RingMessage | typeof STOP | undefined;
    if (got === STOP) this.#otherStopped();
    else if (got !== undefined && !this.#isStopped) this.#link.receive(got);
    const tasks = this.#soon;
    this.#soon = [];
    for (const task of tasks) task();
    const isAsking = !this.#isStopped && this.#asker.step();
    const isLate = this.#later.length > 0;
    if (isLate && this.#random.below(3) === 0) {
      this.#later.splice(this.#random.below(this.#later.length), 1)[0]?.();
    }
    return got !== undefined || tasks.length > 0 || isAsking || isLate;
  }

  #standing(): Standing {
    return { waiting: this.#asker.asked, sent: this.#asker.last, came: this.#owner.last };
  }

  #stop(): void {
    this.#isStopped = true;
    this.#asker.stopped();
    this.#link.end();
    this.#port.postMessage(STOP);
  }

  #otherStopped(): void {
    this.#isStopped = true;
    this.#asker.stopped();
    this.#link.end();
  }

  /** Both sleep: a side that has not got what it waits for will never get it. */
  #rest(): void {
    const sides = this.#turns.standings();
    const why = this.#isStopped ? "stopped" : "sleep";
    sides.forEach(({ waiting, sent }, side) => {
      const came = this.#isStopped ? sent : sides[1 - side]?.came;
      const isDone = waiting === 0 && sent === came;
      check(isDone, why, `All sleep, ${waiting} calls wait, ${came} of ${sent} have come`);
    });
    this.#turns.countRest();
    const isDone = this.#turns.rests > 2 + 50 / this.#callsMax || this.#isStopped;
    if (isDone) this.#turns.endLife(DONE);
  }

  #checkEnd(): void {
    const who = `Reactor ${this.#number}`;
    check(this.#owner.lent.size === 0, "leases", `${who} misses ${this.#owner.lent.size} leases`);
  }
}
