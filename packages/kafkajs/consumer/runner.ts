// Starts and stops the lives of a consumer, and starts it again after a crash if that may help.

import type { Timer } from "@odradek/base";
import type { KafkaSession } from "../connection/session.ts";
import { CONSUMER_EVENTS } from "../events/names.ts";
import type { Logger } from "../types/logging.ts";
import type { GroupRun } from "./group_run.ts";
import { errorOf, mayRestartAfter } from "./tries.ts";

export interface RunnerOptions {
  readonly session: KafkaSession;
  readonly groupId: string;
  readonly logger: Logger;
}

export class Runner {
  readonly #options: RunnerOptions;
  /** Makes a run; undefined: the program wants none. */
  #open: (() => GroupRun) | undefined;
  #run: GroupRun | undefined;
  #restart: Timer | undefined;
  #stopping: Promise<void> | undefined;
  /** The program disconnects the consumer, whose run has not ended yet. */
  #isDisconnecting = false;

  constructor(options: RunnerOptions) {
    this.#options = options;
  }

  /** The present run; undefined: the consumer does not run, or waits for its next start. */
  get current(): GroupRun | undefined {
    return this.#run;
  }

  /** Resolves when the consumer has joined its group, or has crashed with the attempt. */
  async start(open: () => GroupRun): Promise<void> {
    if (this.#isDisconnecting) {
      const { logger, groupId } = this.#options;
      return logger.warn("run was called, but the consumer is disconnecting", { groupId });
    }
    this.#restart?.cancel();
    this.#open = open;
    await this.#begin(open);
  }

  /** Resolves when the handlers have ended, and the consumer has left its group. */
  async stop(): Promise<void> {
    this.#open = undefined;
    this.#restart?.cancel();
    await this.#end();
  }

  async disconnect(): Promise<void> {
    this.#isDisconnecting = true;
    try {
      await this.stop();
    } finally {
      this.#isDisconnecting = false;
    }
    await this.#disconnect();
  }

  async #begin(open: () => GroupRun): Promise<void> {
    const run = open();
    this.#run = run;
    try {
      await run.start();
    } catch (error) {
      return await this.#crashed(run, errorOf(error));
    }
    run.consume().catch((error: unknown) => this.#crashed(run, errorOf(error)));
  }

  #end(): Promise<void> {
    this.#stopping ??= this.#endRun().finally(() => {
      this.#stopping = undefined;
    });
    return this.#stopping;
  }

  async #endRun(): Promise<void> {
    const { session, logger, groupId } = this.#options;
    const run = this.#run;
    if (run !== undefined) {
      await run.stop();
      this.#run = undefined;
      session.events.emit(CONSUMER_EVENTS.STOP);
    }
    logger.info("Stopped", { groupId });
  }

  async #disconnect(): Promise<void> {
    const { session } = this.#options;
    await session.disconnect();
    session.events.emit(CONSUMER_EVENTS.DISCONNECT);
  }

  async #crashed(run: GroupRun, error: Error): Promise<void> {
    // What fails while the program stops the consumer is no crash.
    if (!run.isRunning) return;
    const { session, logger, groupId } = this.#options;
    const open = this.#open;
    const { retryCount, retryTime = session.retry.initialRetryTime } = error as Crash;
    const { name, message, stack } = error;
    logger.error(`Crash: ${name}: ${message}`, { groupId, retryCount, stack });
    await this.#end();
    // The program may have started it anew on the event STOP. That run uses the session.
    if (this.#run === undefined) await this.#disconnect();
    const isWorthwhile = mayRestartAfter(error) && (await this.#isWanted(error));
    // The program may have stopped it, or have started it anew, meanwhile.
    const restart = isWorthwhile && open !== undefined && this.#open === open;
    session.events.emit(CONSUMER_EVENTS.CRASH, { error, groupId, restart });
    if (!restart) return;
    logger.error(`Restarting the consumer in ${retryTime}ms`, { groupId, retryCount, retryTime });
    this.#restart = session.ports.clock.schedule(retryTime, () => void this.#begin(open));
  }

  /** Whether the program lets it start again. */
  async #isWanted(error: Error): Promise<boolean> {
    const { session, logger, groupId } = this.#options;
    const { restartOnFailure } = session.retry;
    if (restartOnFailure === undefined) return true;
    try {
      return await restartOnFailure(error);
    } catch (failure) {
      const why = errorOf(failure).message;
      logger.error(`restartOnFailure threw; restarting the consumer: ${why}`, { groupId });
      return true;
    }
  }
}

interface Crash {
  readonly retryCount?: number;
  readonly retryTime?: number;
}
