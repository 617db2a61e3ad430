// A cluster that says what keeps a command waiting: brokers out of reach, or a "not yet" that
// lasts. In one line for each time of trouble; the wait goes on.

import { type CallOptions, Cluster, type ClusterOptions, type WarningCode } from "@odradek/client";
import { BrokerRefused, mayRetry } from "@odradek/client/refused";
import { failureText } from "../failure_text.ts";
import { Silence, SILENT_MS } from "../silence.ts";
import type { Terminal } from "../terminal.ts";

export interface IgnoredWarnings {
  /** Warnings that the command causes on purpose. */
  readonly ignoredWarnings?: readonly WarningCode[];
}

export interface PatientClusterOptions extends ClusterOptions, IgnoredWarnings {
  readonly terminal: Pick<Terminal, "notice">;
  /** As they were given: `host:port,…`. */
  readonly servers: string;
}

/** Whatever fails is tried again sooner: who is silent for so long has got through. */
const CALM_MS = 5000;

export class PatientCluster extends Cluster {
  readonly #terminal: Pick<Terminal, "notice">;
  readonly #servers: string;
  #failure: Error | undefined;
  /** Monotonic ms, as the other. */
  #failedSinceMs = Number.NEGATIVE_INFINITY;
  #failedMs = Number.NEGATIVE_INFINITY;
  #isTold = false;

  constructor({ terminal, servers, ignoredWarnings, ...options }: PatientClusterOptions) {
    super({
      ...options,
      // `noteFailure` tells sooner who cannot be reached or refuses, and with a remedy.
      onWarning({ code, message }) {
        if (ignoredWarnings?.includes(code) === true) return;
        if (code !== "ODRADEK_UNREACHABLE" && code !== "ODRADEK_REFUSED") terminal.notice(message);
      },
    });
    this.#terminal = terminal;
    this.#servers = servers;
  }

  override async persist<T>(attempt: () => Promise<T>, options: CallOptions = {}): Promise<T> {
    // What may last for ever is no call that hangs: whoever waits for it says for what.
    if (options.timeoutMs === Number.POSITIVE_INFINITY) {
      return await super.persist(attempt, options);
    }
    using _ = new Silence(this.#terminal, () => this.#news(), this.clock);
    return await super.persist(attempt, options);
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

  /** Undefined: it has been told. */
  #news(): string | undefined {
    if (this.#isTold) return undefined;
    this.#isTold = true;
    const now = this.clock.monotonic();
    const isFailing = now - this.#failedMs <= CALM_MS;
    this.#failedMs = now;
    const what = isFailing && this.#failure !== undefined
      ? `${failureText(this.#failure)}. Still trying`
      : `No response from ${this.#servers} yet`;
    return what + this.#remedy(isFailing ? this.#failure : undefined);
  }

  #remedy(failure: Error | undefined): string {
    if (failure instanceof BrokerRefused) {
      const isUnknown = failure.error === "UNKNOWN_TOPIC_OR_PARTITION";
      return isUnknown ? "; `odradek topics --list` shows the existing topics" : "";
    }
    if (this.settings.ofControllers) return "";
    return `; \`odradek doctor --bootstrap-server ${this.#servers}\` diagnoses the cause`;
  }
}
