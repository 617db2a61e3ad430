// A cluster that says what keeps a command waiting: brokers out of reach, or a "not yet" that
// lasts. In one line for each time of trouble; the wait goes on.

import { Fault } from "@odradek/base";
import { shellWord } from "@odradek/base/texts/shell_word";
import { type CallOptions, Cluster, type ClusterOptions } from "@odradek/client";
import { BrokerRefused, mayRetry } from "@odradek/client/refused";
import { QUORUM_LOST } from "@odradek/operations/snapshot/unknown";
import { failureText } from "../failure_text.ts";
import { Silence, SILENT_MS } from "../silence.ts";
import type { Terminal } from "../terminal.ts";

export interface PatientClusterOptions extends ClusterOptions {
  readonly terminal: Pick<Terminal, "notice">;
  /** As they were given: `host:port,…`. */
  readonly servers: string;
  /** Checks for a lost quorum when a call waits or times out. Default: no check. */
  readonly confirmLostQuorum?: ((cluster: Cluster) => Promise<boolean>) | undefined;
}

/** Whatever fails is tried again sooner: who is silent for so long has got through. */
const CALM_MS = 5000;
/** A call that has waited this long causes a check of the quorum. */
const QUORUM_CHECK_MS = 3000;

export class PatientCluster extends Cluster {
  readonly #terminal: Pick<Terminal, "notice">;
  readonly #servers: string;
  readonly #confirmLostQuorum: PatientClusterOptions["confirmLostQuorum"];
  /** The check in flight, which concurrent calls share. */
  #quorumCheck: Promise<boolean> | undefined;
  #hasReportedQuorum = false;
  #failure: Error | undefined;
  /** Monotonic ms, as the other. */
  #failedSinceMs = Number.NEGATIVE_INFINITY;
  #failedMs = Number.NEGATIVE_INFINITY;
  /** A long call, such as the copy of a partition, can consist of others that succeed. */
  #succeededMs = Number.NEGATIVE_INFINITY;
  #isTold = false;

  constructor(
    { terminal, servers, confirmLostQuorum, ...options }: PatientClusterOptions,
  ) {
    super({
      ...options,
      // `noteFailure` tells sooner who cannot be reached or refuses, and with a remedy.
      onWarning({ code, message }) {
        if (code !== "ODRADEK_UNREACHABLE" && code !== "ODRADEK_REFUSED") terminal.notice(message);
      },
    });
    this.#terminal = terminal;
    this.#servers = servers;
    this.#confirmLostQuorum = confirmLostQuorum;
  }

  override async persist<T>(attempt: () => Promise<T>, options: CallOptions = {}): Promise<T> {
    // What may last for ever is no call that hangs: whoever waits for it says for what.
    if (options.timeoutMs === Number.POSITIVE_INFINITY) {
      return await super.persist(attempt, options);
    }
    using _ = new Silence(this.#terminal, () => this.#news(), this.clock);
    // A caller that sets its own timeout also handles the failure.
    if (options.timeoutMs !== undefined) {
      const result = await super.persist(attempt, options);
      this.#succeededMs = this.clock.monotonic();
      return result;
    }
    const timer = this.clock.schedule(QUORUM_CHECK_MS, () => void this.#reportLostQuorum());
    try {
      return await super.persist(attempt, options).finally(() => timer.cancel());
    } catch (error) {
      if (!isUnexplained(error) || !(await this.#isQuorumLost())) throw error;
      const message = `${error.message.replace(/\.$/, "")}. ${QUORUM_LOST}`;
      if (error instanceof BrokerRefused) throw new BrokerRefused("REQUEST_TIMED_OUT", message);
      throw new Fault("network", message, { cause: error });
    }
  }

  async #isQuorumLost(): Promise<boolean> {
    this.#quorumCheck ??= this.#confirmLostQuorum?.(this).finally(() => {
      this.#quorumCheck = undefined;
    });
    return (await this.#quorumCheck) === true;
  }

  async #reportLostQuorum(): Promise<void> {
    if (!(await this.#isQuorumLost()) || this.#hasReportedQuorum) return;
    this.#hasReportedQuorum = true;
    this.#terminal.notice(QUORUM_LOST);
  }

  override noteFailure(error: unknown): void {
    super.noteFailure(error);
    if (!mayRetry(error)) return;
    const now = this.clock.monotonic();
    if (now - this.#failedMs > CALM_MS) {
      this.#failedSinceMs = now;
      this.#isTold = false;
    }
    this.#failedMs = now;
    this.#failure = error;
    if (now - this.#failedSinceMs < SILENT_MS) return;
    const news = this.#news();
    if (news !== undefined) this.#terminal.notice(news);
  }

  /** Undefined if there is nothing new to report. */
  #news(): string | undefined {
    if (this.#isTold) return undefined;
    const now = this.clock.monotonic();
    const isFailing = now - this.#failedMs <= CALM_MS;
    if (!isFailing && now - this.#succeededMs <= CALM_MS) return undefined;
    this.#isTold = true;
    this.#failedMs = now;
    const what = isFailing && this.#failure !== undefined
      ? `${failureText(this.#failure)}. Still trying`
      : `No response from ${this.#servers} yet`;
    return what + this.#remedy(isFailing ? this.#failure : undefined);
  }

  #remedy(failure: Error | undefined): string {
    if (failure instanceof BrokerRefused) {
      const isUnknown = failure.error === "UNKNOWN_TOPIC_OR_PARTITION";
      return isUnknown ? "; `odradek topics list` shows the existing topics" : "";
    }
    if (this.settings.ofControllers) return "";
    const servers = shellWord(this.#servers);
    return `; \`odradek doctor --bootstrap-server ${servers}\` diagnoses the cause`;
  }
}

/** Whether it is a timeout or a network error that does not name a lost quorum already. */
function isUnexplained(error: unknown): error is Error {
  if (!mayRetry(error) || error.message.includes("active controller")) return false;
  return !(error instanceof BrokerRefused) || error.error === "REQUEST_TIMED_OUT";
}
