// The series of one push as lines for Prometheus, which is also how they are stored. The name of a
// metric is the value of a label, so a client cannot define a family, or conflict with another's.

import { hash } from "node:crypto";
import type { MetricsPush } from "@odradek/broker/features/telemetry/receiver";
import type { PushedMetric } from "@odradek/protocol/messages/odradek/client_metrics_report";
import { labelText } from "../metrics/family.ts";
import type { Attribute, OtlpSeries, SeriesSink } from "./otlp.ts";

export const FAMILY_NAMES = {
  gauge: "odradek_client_metric",
  counter: "odradek_client_metric_total",
} as const;

export type SeriesLines = Readonly<Record<PushedMetric["type"], Uint8Array<ArrayBuffer>>>;

const SERIES_MAX = 2000;
const OWN_LABELS = ["name", "principal", "client_id", "client_instance_id"];
/** Prometheus gives these a meaning. */
const RESERVED_LABELS = new Set([...OWN_LABELS, "job", "instance", "le", "quantile"]);
/** It changes whenever a consumer rejoins, which would start new series. */
const MEMBER_ID = /^(group_)?member_id$/;
const LABEL = /(\w+)="((?:[^"\\]|\\.)*)"/g;

/**
 * Digests of the series of the current push, to detect duplicates. A Set would survive minor
 * collections, and grow the heap with each push.
 */
const digests = new Float64Array(SERIES_MAX);

/** Only one can be in use at a time. */
export class SeriesWriter implements SeriesSink {
  isFull: boolean;
  count = 0;
  droppedCount = 0;
  readonly #prefixes: readonly string[];
  readonly #sender: string;
  readonly #lines = { gauge: new LineBuffer(), counter: new LineBuffer() };
  #freeBytes: number;
  #decodedCount = 0;

  constructor({ sender, prefixes }: MetricsPush, bytesMax: number) {
    this.#prefixes = prefixes;
    this.#freeBytes = bytesMax;
    this.isFull = bytesMax <= 0;
    this.#sender = [
      labelText("principal", sender.principal),
      labelText("client_id", sender.clientId),
      labelText("client_instance_id", sender.instanceId),
    ].join();
  }

  add({ name, isCounter, attributes, value }: OtlpSeries): void {
    this.isFull = ++this.#decodedCount >= SERIES_MAX;
    const isWanted = this.#prefixes.some((prefix) => name.startsWith(prefix));
    const labels = [labelText("name", name), ...labelsOf(attributes)].join();
    const type = isCounter ? "counter" : "gauge";
    const line = `${FAMILY_NAMES[type]}{${labels},${this.#sender}} ${value}\n`;
    const bytes = Buffer.byteLength(line);
    const digest = Number.parseInt(hash("sha256", labels).slice(0, 13), 16);
    const isDuplicate = digests.subarray(0, this.count).includes(digest);
    // Dropped lines count too, which limits the work for a push.
    this.#freeBytes -= bytes;
    if (this.#freeBytes < 0) this.isFull = true;
    if (!isWanted || isDuplicate || this.#freeBytes < 0) {
      this.drop();
      return;
    }
    digests[this.count++] = digest;
    this.#lines[type].append(line, bytes);
  }

  drop(): void {
    this.droppedCount++;
  }

  finish(): SeriesLines {
    return { gauge: this.#lines.gauge.finish(), counter: this.#lines.counter.finish() };
  }
}

/** Grows with `transfer`, which frees the previous memory at once. */
class LineBuffer {
  #bytes = Buffer.from(new ArrayBuffer(0));
  #length = 0;

  append(line: string, byteLength: number): void {
    const end = this.#length + byteLength;
    if (end > this.#bytes.length) this.#bytes = Buffer.from(this.#bytes.buffer.transfer(2 * end));
    this.#length += this.#bytes.write(line, this.#length);
  }

  finish(): Uint8Array<ArrayBuffer> {
    return new Uint8Array(this.#bytes.buffer.transfer(this.#length));
  }
}

/** Sorted and without empty values, since Prometheus identifies a series that way. */
function labelsOf(attributes: readonly Attribute[]): string[] {
  const labels = new Map<string, string>();
  for (const [key, value] of attributes) {
    const plain = key.toLowerCase().replace(/\W/g, "_");
    const name = RESERVED_LABELS.has(plain) || !/^[a-z]/.test(plain) ? `exported_${plain}` : plain;
    if (value === "" || labels.has(name) || MEMBER_ID.test(name)) continue;
    labels.set(name, labelText(name, value));
  }
  return [...labels.values()].sort();
}

/** The inverse of `SeriesWriter`, sorted by name and without the labels of the sender. */
export function parseSeries(lines: SeriesLines): PushedMetric[] {
  const all = (["gauge", "counter"] as const).flatMap((type) => {
    const texts = new TextDecoder().decode(lines[type]).split("\n").slice(0, -1);
    return texts.map((line): PushedMetric => {
      const pairs = [...line.matchAll(LABEL)].map(
        ([, key = "", text = ""]): Attribute => [
          key,
          text.replace(/\\(.)/g, (_, escaped) => (escaped === "n" ? "\n" : escaped)),
        ],
      );
      const labels = Object.fromEntries(pairs.filter(([key]) => !OWN_LABELS.includes(key)));
      const value = Number(line.slice(line.lastIndexOf(" ")));
      return { name: pairs[0]?.[1] ?? "", type, labels, value };
    });
  });
  return all.sort((a, b) => (a.name < b.name ? -1 : Number(a.name > b.name)));
}
