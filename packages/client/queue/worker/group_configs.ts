// The configs of a share group that a worker acts on. They are read at the start, and again when
// they are needed and outdated.

import { reason } from "@odradek/base";
import { describeConfigs } from "../../admin/configs.ts";
import type { Connections } from "../../cluster/connections.ts";
import type { RecordEvents } from "../../consumer/records/record_events.ts";
import { mayRetry } from "../../refused.ts";

export interface GroupConfigsOptions {
  readonly cluster: Connections;
  readonly events: RecordEvents;
  readonly groupId: string;
  readonly maxAttempts: number;
}

const LIMIT_KEY = "share.delivery.count.limit";
const DEAD_LETTERS_KEY = "errors.deadletterqueue.topic.name";
const KEYS = [LIMIT_KEY, DEAD_LETTERS_KEY];
const AGE_MS_MAX = 60_000;
/** The default of `share.delivery.count.limit`. */
const DEFAULT_LIMIT = 5;

export class GroupConfigs {
  /** Whether the first read has ended, successfully or not. */
  isLoaded = false;
  readonly #options: GroupConfigsOptions;
  #values = new Map<string, string | null>();
  #error: unknown = "the broker does not report it";
  #hasWarned = false;
  /** Monotonic ms. */
  #dueMs = 0;

  constructor(options: GroupConfigsOptions) {
    this.#options = options;
  }

  /** Whether the broker writes a dead letter for each record that it archives. */
  get hasDeadLetters(): boolean {
    return Boolean(this.#values.get(DEAD_LETTERS_KEY));
  }

  /** Warns once if it has to assume the limit. */
  deliveryLimit(): number {
    const { cluster, events, maxAttempts } = this.#options;
    if (cluster.clock.monotonic() >= this.#dueMs) void this.load();
    const limit = Number(this.#values.get(LIMIT_KEY));
    if (limit > 0) return limit;
    const assumed = Math.max(DEFAULT_LIMIT, Number.isFinite(maxAttempts) ? maxAttempts : 0);
    if (this.#hasWarned) return assumed;
    this.#hasWarned = true;
    const what = `Cannot read ${LIMIT_KEY}; that needs Kafka 4.3 and DESCRIBE_CONFIGS`;
    const remedy = `If it is below ${Math.min(assumed, maxAttempts)}, set retry.maxAttempts`;
    const effect = "records are archived without a warning or dead letter";
    events.warn("ODRADEK_REFUSED", `${what} (${reason(this.#error)}). ${remedy}, or ${effect}`);
    return assumed;
  }

  /** Never rejects. After an error, the previous values remain. */
  async load(): Promise<void> {
    const { cluster, groupId } = this.#options;
    const group = { type: "group", name: groupId } as const;
    this.#dueMs = cluster.clock.monotonic() + AGE_MS_MAX;
    try {
      const entries = (await describeConfigs(cluster, [group], { keys: KEYS })).get(group);
      if (!Array.isArray(entries)) throw entries;
      this.#values = new Map(entries.map(({ name, value }) => [name, value]));
    } catch (error) {
      this.#error = error;
      if (mayRetry(error)) this.#dueMs = 0;
    }
    this.isLoaded = true;
  }
}
