// The last push of each client instance, within a limit on bytes. A source, which is a principal at
// an address, gets only a share of the limit, so that one client cannot displace the others.

import { type Clock, reason, type Timer } from "@odradek/base";
import type { MetricsPush, PushSender } from "@odradek/broker/features/telemetry/receiver";
import { type LineWriter, RareLines } from "@odradek/network/bounds/rare_lines";
import type { ErrorName } from "@odradek/protocol/errors";
import type { PushingClient } from "@odradek/protocol/messages/odradek/client_metrics_report";
import { counter, type Family, gauge } from "../metrics/family.ts";
import { CpuBudget } from "./cpu_budget.ts";
import { decodeMetrics } from "./otlp.ts";
import { FAMILY_NAMES, parseSeries, type SeriesLines, SeriesWriter } from "./series_text.ts";

export interface ClientMetricsOptions {
  readonly bytesMax: number;
  readonly clock: Clock;
  readonly logger: LineWriter;
  /** The CPU time that this thread has used. */
  readonly cpuMs: () => number;
}

interface StoredPush extends Pick<PushingClient, "seriesCount" | "droppedCount"> {
  readonly sender: PushSender;
  readonly lines: SeriesLines;
  /** Monotonic. */
  readonly pushedMs: number;
  readonly isTerminating: boolean;
}

const SOURCE_SHARE = 1 / 16;
/** The charge for an instance's own objects and strings. It limits the number of instances. */
const INSTANCE_BYTES = 2048;
/** As in Kafka. The last push of a client that has closed stays for the minimum. */
const RETENTION = { intervals: 3, msMin: 60_000 };
const EXPIRY_CHECK_MS = 5000;

export class ClientMetricsStore {
  readonly #options: ClientMetricsOptions;
  readonly #log: RareLines;
  readonly #budget: CpuBudget;
  /** By instance id and principal, so that a client cannot overwrite those of other users. */
  readonly #pushes = new Map<string, StoredPush>();
  readonly #bytesBySource = new Map<string, number>();
  #bytes = 0;
  #droppedCount = 0;
  #scrapeCount = 0;
  #expiry: Timer | undefined;

  constructor(options: ClientMetricsOptions) {
    this.#options = options;
    this.#log = new RareLines(options.clock, options.logger);
    this.#budget = new CpuBudget(options.clock, options.cpuMs);
  }

  receive(push: MetricsPush): ErrorName {
    const result = this.#budget.run(sourceOf(push.sender), () => this.#store(push));
    // This frees the bytes now, instead of at a garbage collection.
    push.payload.transfer(0);
    if (result !== undefined) return result;
    this.#warn("cpu", push.sender, "are throttled: pushes use too much CPU; raise interval.ms");
    return "THROTTLING_QUOTA_EXCEEDED";
  }

  #store(push: MetricsPush): ErrorName {
    const { sender, isTerminating, payload } = push;
    const { bytesMax, clock } = this.#options;
    const key = `${sender.instanceId} ${sender.principal}`;
    if (this.#pushes.get(key)?.isTerminating) return "INVALID_REQUEST";
    this.#remove(key);
    const ofSource = bytesMax * SOURCE_SHARE - (this.#bytesBySource.get(sourceOf(sender)) ?? 0);
    const freeBytes = Math.min(ofSource, bytesMax - this.#bytes) - INSTANCE_BYTES;
    const writer = new SeriesWriter(push, freeBytes);
    try {
      decodeMetrics(payload, writer);
    } catch (error) {
      this.#warn("invalid", sender, `are not valid OTLP: ${reason(error)}`);
      return "INVALID_RECORD";
    }
    this.#countDropped(sender, writer);
    if (freeBytes < 0) return "NONE";
    const { count: seriesCount, droppedCount } = writer;
    const [lines, pushedMs] = [writer.finish(), clock.monotonic()];
    const stored = { sender, lines, pushedMs, isTerminating, seriesCount, droppedCount };
    this.#pushes.set(key, stored);
    this.#charge(stored, 1);
    this.#scheduleExpiry();
    return "NONE";
  }

  /** The page for Prometheus. Its parts are not copies, and are valid until `release`. */
  scrape(): { readonly text: Uint8Array[]; readonly release: () => void } {
    this.#scrapeCount++;
    const text = (["gauge", "counter"] as const).flatMap((type) => {
      const name = FAMILY_NAMES[type];
      const head = `# HELP ${name} A ${type} that a client has pushed.\n# TYPE ${name} ${type}\n`;
      const parts = [...this.#pushes.values()].map(({ lines }) => lines[type]);
      return parts.some(({ length }) => length > 0) ? [Buffer.from(head), ...parts] : [];
    });
    return { text, release: () => void this.#scrapeCount-- };
  }

  /** One instance with its values, or for an empty id, all instances without them. */
  clients(instanceId: string): PushingClient[] {
    const nowMs = this.#options.clock.monotonic();
    return [...this.#pushes.values()]
      .filter(({ sender }) => instanceId === "" || sender.instanceId === instanceId)
      .map(({ sender, lines, pushedMs, seriesCount, droppedCount }) => ({
        ...sender,
        ageMs: Math.round(nowMs - pushedMs),
        seriesCount,
        droppedCount,
        metrics: instanceId === "" ? [] : parseSeries(lines),
      }));
  }

  families(): Family[] {
    const prefix = "odradek_client_metrics";
    return [
      gauge(`${prefix}_instances`, "Clients whose pushed metrics are stored.", this.#pushes.size),
      gauge(`${prefix}_bytes`, "Bytes used of odradek.client.metrics.max.bytes.", this.#bytes),
      counter(
        `${prefix}_dropped_series_total`,
        "Pushed series that were invalid or exceeded a limit.",
        this.#droppedCount,
      ),
    ];
  }

  close(): void {
    this.#expiry?.cancel();
  }

  #countDropped(sender: PushSender, { droppedCount, isFull }: SeriesWriter): void {
    if (droppedCount === 0) return;
    this.#droppedCount += droppedCount;
    const why = isFull
      ? "exceed the limit per client or odradek.client.metrics.max.bytes; subscribe to fewer"
      : "are duplicates, not subscribed, too long, or neither gauges nor sums";
    this.#warn("dropped", sender, `are incomplete: ${droppedCount} series ${why}`);
  }

  #warn(kind: string, { clientId, principal, host }: PushSender, problem: string): void {
    const text = `The metrics of client ${JSON.stringify(clientId)} at ${host} ${problem}`;
    this.#log.write(kind, { level: "warn", fields: { principal }, text });
  }

  #remove(key: string): void {
    const stored = this.#pushes.get(key);
    this.#pushes.delete(key);
    if (stored === undefined) return;
    this.#charge(stored, -1);
    // V8 would let tens of megabytes of replaced lines accumulate before it collects them.
    if (this.#scrapeCount === 0)
      for (const { buffer } of Object.values(stored.lines)) buffer.transfer(0);
  }

  #charge({ sender, lines }: StoredPush, sign: 1 | -1): void {
    const bytes = sign * (INSTANCE_BYTES + lines.gauge.length + lines.counter.length);
    const source = sourceOf(sender);
    const total = (this.#bytesBySource.get(source) ?? 0) + bytes;
    if (total === 0) this.#bytesBySource.delete(source);
    else this.#bytesBySource.set(source, total);
    this.#bytes += bytes;
  }

  #scheduleExpiry(): void {
    const { clock } = this.#options;
    this.#expiry ??= clock.schedule(EXPIRY_CHECK_MS, () => {
      this.#expiry = undefined;
      const nowMs = clock.monotonic();
      for (const [key, { sender, pushedMs, isTerminating }] of this.#pushes) {
        const keptMs = isTerminating ? 0 : RETENTION.intervals * sender.intervalMs;
        if (nowMs - pushedMs >= Math.max(keptMs, RETENTION.msMin)) this.#remove(key);
      }
      if (this.#pushes.size > 0) this.#scheduleExpiry();
    });
  }
}

function sourceOf({ host, principal }: PushSender): string {
  return `${host} ${principal}`;
}
