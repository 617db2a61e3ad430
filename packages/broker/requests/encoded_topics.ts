// Keeps the encoded topics of a Metadata response for all topics. Responses refer to these bytes,
// so a repeated request neither encodes nor copies them. After a change of the image, only the
// changed topics are encoded again, unless a broker has changed.

import { type Steps, WorkMeter } from "@odradek/base/steps";
import { type ClusterImage, type TopicImage, topicNamed } from "@odradek/metadata";
import { Metadata } from "@odradek/protocol/messages/metadata";
import { EncodedArray } from "@odradek/protocol/schema/array";
import { StepwiseEncoder } from "@odradek/protocol/schema/stepwise";
import { Writer } from "@odradek/protocol/wire/writer";
import { sortedTopicNames } from "./topic_listing.ts";

/** The versions in which the encoding or the content of a topic changes. */
const TOPIC_FORMATS = [0, 1, 5, 6, 7, 8, 9, 10];
/** The combinations of format and listener that are kept. Each takes 50 bytes per partition. */
const ENCODINGS_MAX = 3;
/** An unused encoding is freed by the next Metadata request after this time. */
const IDLE_MS_MAX = 60_000;
const PAGE_BYTES = 64 * 1024;
/** The work of authorizing or copying a topic, for `WorkMeter`. */
const TOPIC_UNITS = 8;

/** Consecutive topics, in the order of their names. It never changes once it is complete. */
interface Page {
  readonly topics: readonly TopicImage[];
  /** Where each topic ends in `bytes`. */
  readonly ends: readonly number[];
  readonly bytes: Uint8Array;
}

interface DescribedTopic {
  readonly partitions: readonly { readonly errorCode: number }[];
}

interface Encoding {
  readonly topics: ClusterImage["topics"];
  readonly brokers: ClusterImage["brokers"];
  readonly pages: readonly Page[];
  /** The error codes of each topic's partitions, or their number if all are NONE. */
  readonly errorCodes: WeakMap<TopicImage, readonly number[] | number>;
  usedMs: number;
}

export interface AllTopicsQuery {
  readonly image: ClusterImage;
  readonly version: number;
  readonly listener: string;
  /** Monotonic ms. */
  readonly nowMs: number;
  /** Builds a topic's entry. It may depend only on the brokers, the version and the listener. */
  readonly describe: (topic: TopicImage) => Steps<DescribedTopic>;
  readonly isVisible: (name: string) => boolean;
}

export class EncodedTopics {
  /** The least recently used first. */
  readonly #encodings = new Map<string, Encoding>();

  /** The value of the response's `topics`. */
  *topics(query: AllTopicsQuery): Steps<EncodedArray> {
    const { image, version, listener, nowMs } = query;
    const key = `${TOPIC_FORMATS.findLast((first) => first <= version)} ${listener}`;
    const known = this.#encodings.get(key);
    const reusable = known?.brokers === image.brokers ? known : undefined;
    const isCurrent = reusable?.topics === image.topics;
    const old = reusable?.pages ?? [];
    const errorCodes: Encoding["errorCodes"] = reusable?.errorCodes ?? new WeakMap();
    const pages = isCurrent ? old : yield* encodePages(query, old, errorCodes);
    this.#encodings.delete(key);
    this.#encodings.set(key, {
      topics: image.topics,
      brokers: image.brokers,
      pages,
      errorCodes,
      usedMs: nowMs,
    });
    this.evict(nowMs);
    return yield* visibleTopics({ pages, errorCodes }, query.isVisible);
  }

  evict(nowMs: number): void {
    for (const [key, { usedMs }] of this.#encodings) {
      if (this.#encodings.size <= ENCODINGS_MAX && nowMs - usedMs < IDLE_MS_MAX) return;
      this.#encodings.delete(key);
    }
  }
}

function* encodePages(
  query: AllTopicsQuery,
  previous: readonly Page[],
  errorCodes: Encoding["errorCodes"],
): Steps<Page[]> {
  const { image, version, describe } = query;
  const encoder = StepwiseEncoder.of(Metadata.response, version).elementsOf("topics");
  const old = new PageCursor(previous);
  const meter = new WorkMeter();
  const pages: Page[] = [];
  const names = yield* sortedTopicNames(image);
  for (let next = 0; next < names.length;) {
    const writer = new Writer(PAGE_BYTES + PAGE_BYTES / 16);
    const topics: TopicImage[] = [];
    const ends: number[] = [];
    while (next < names.length && writer.length < PAGE_BYTES) {
      const topic = topicNamed(image, names[next++] as string) as TopicImage;
      const bytes = old.bytesOf(topic);
      if (bytes === undefined) {
        const described = yield* describe(topic);
        const codes = described.partitions.map(({ errorCode }) => errorCode);
        errorCodes.set(topic, codes.some(Boolean) ? codes : codes.length);
        yield* encoder.write(writer, described);
      } else writer.copy(bytes);
      topics.push(topic);
      ends.push(writer.length);
      if (meter.isDue(TOPIC_UNITS)) yield;
    }
    pages.push({ topics, ends, bytes: writer.finishWhole() });
  }
  return pages;
}

/** Finds topics in pages. They must be requested in the order of their names. */
class PageCursor {
  readonly #pages: readonly Page[];
  #page = 0;
  #index = 0;

  constructor(pages: readonly Page[]) {
    this.#pages = pages;
  }

  /** Returns undefined if the topic is new or has changed. */
  bytesOf(topic: TopicImage): Uint8Array | undefined {
    for (; this.#page < this.#pages.length; this.#page++, this.#index = 0) {
      const page = this.#pages[this.#page] as Page;
      for (; this.#index < page.topics.length; this.#index++) {
        const found = page.topics[this.#index] as TopicImage;
        if (found === topic) return bytesBetween(page, this.#index, ++this.#index);
        if (found.name >= topic.name) return undefined;
      }
    }
    return undefined;
  }
}

/** The bytes of the topics from index `start` up to, but not including, `end`. */
function bytesBetween({ bytes, ends }: Page, start: number, end: number): Uint8Array {
  return bytes.subarray(start === 0 ? 0 : ends[start - 1], ends[end - 1]);
}

function* visibleTopics(
  { pages, errorCodes }: Pick<Encoding, "pages" | "errorCodes">,
  isVisible: AllTopicsQuery["isVisible"],
): Steps<EncodedArray> {
  const meter = new WorkMeter();
  const parts: Uint8Array[] = [];
  const errors = new Map<number, number>();
  let [length, successes] = [0, 0];
  for (const page of pages) {
    const { topics } = page;
    const runs: Uint8Array[] = [];
    for (let start = 0, end = 0; start < topics.length; start = ++end) {
      for (let topic = topics[end]; topic && isVisible(topic.name); topic = topics[++end]) {
        const codes = errorCodes.get(topic) ?? 0;
        if (typeof codes === "number") successes += codes;
        else for (const code of codes) errors.set(code, (errors.get(code) ?? 0) + 1);
      }
      if (end > start) runs.push(bytesBetween(page, start, end));
      length += end - start;
    }
    parts.push(...(runs.length > 1 ? [Buffer.concat(runs)] : runs));
    for (let units = topics.length * TOPIC_UNITS; meter.isDue(units); units = 0) yield;
  }
  // Each topic has a code of its own, which is NONE.
  errors.set(0, (errors.get(0) ?? 0) + successes + length);
  return new EncodedArray(length, parts, errors);
}
