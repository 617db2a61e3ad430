// Decodes the gauges and sums of OpenTelemetry's `MetricsData` one series at a time, so that memory
// does not depend on the input. These fields are read:
//
//   MetricsData      1 ResourceMetrics
//   ResourceMetrics  1 Resource { 1 KeyValue }, 2 ScopeMetrics { 2 Metric }
//   Metric           1 name, 5 Gauge { 1 point }, 7 Sum { 1 point, 2 temporality, 3 is_monotonic }
//   point            4 as_double, 6 as_int, 7 KeyValue
//   KeyValue         1 key, 2 AnyValue { 1 string, 2 bool, 3 int, 4 double }

import { BinaryReader, WireType } from "@bufbuild/protobuf/wire";

export type Attribute = readonly [key: string, value: string];

export interface OtlpSeries {
  readonly name: string;
  readonly isCounter: boolean;
  /** Those of the data point, then those of its resource. */
  readonly attributes: readonly Attribute[];
  readonly value: number;
}

export interface SeriesSink {
  /** Whether further series would be dropped, and need not be decoded. */
  readonly isFull: boolean;
  add(series: OtlpSeries): void;
  /** Counts a series that has another type or exceeds a limit. */
  drop(): void;
}

const STRING_BYTES_MAX = 256;
const ATTRIBUTES_MAX = 16;
const CUMULATIVE = 2;
const { Varint, Bit64, LengthDelimited } = WireType;

type PayloadReader = BinaryReader & { readonly payload: Buffer };

/** A message or string within the payload. All share one reader, which is expensive to create. */
interface Span {
  readonly reader: PayloadReader;
  readonly start: number;
  readonly length: number;
}

/** Throws if the bytes are not Protobuf. */
export function decodeMetrics(bytes: ArrayBuffer, sink: SeriesSink): void {
  const payload = Buffer.from(bytes);
  const reader = Object.assign(new BinaryReader(payload), { payload });
  forEachPart({ reader, start: 0, length: payload.length }, 1, (resource) => {
    const shared = attributesOf(partOf(resource, 1), 1);
    forEachPart(resource, 2, (scope) =>
      forEachPart(scope, 2, (metric) => decodeMetric(metric, shared, sink)),
    );
  });
}

function decodeMetric(metric: Span, shared: Attribute[] | undefined, sink: SeriesSink): void {
  const sum = partOf(metric, 7);
  const points = sum.length > 0 ? sum : partOf(metric, 5);
  const name = sink.isFull ? undefined : stringOf(partOf(metric, 1));
  if (points.length === 0) sink.drop();
  let [isCumulative, isMonotonic] = [false, false];
  forEachField(sum, (reader, field, type) => {
    if (type === Varint && field === 2) isCumulative = reader.int32() === CUMULATIVE;
    if (type === Varint && field === 3) isMonotonic = reader.bool();
  });
  forEachPart(points, 1, (point) => {
    const own = name && !sink.isFull ? attributesOf(point, 7) : undefined;
    if (!name || own === undefined || shared === undefined) return sink.drop();
    let value = Number.NaN;
    forEachField(point, (reader, field, type) => {
      if (type === Bit64 && field === 4) value = reader.double();
      if (type === Bit64 && field === 6) value = Number(reader.sfixed64());
    });
    // Java reports NaN or an infinity for a statistic without samples.
    if (!Number.isFinite(value)) return;
    const isCounter = isCumulative && isMonotonic;
    sink.add({ name, isCounter, attributes: [...own, ...shared], value });
  });
}

/** Undefined if they exceed a limit. */
function attributesOf(message: Span, field: number): Attribute[] | undefined {
  let all: Attribute[] | undefined = [];
  forEachPart(message, field, (pair) => {
    if (all === undefined) return;
    const [key, value] = [stringOf(partOf(pair, 1)), scalarOf(partOf(pair, 2))];
    if (key === undefined || value === undefined || all.length === ATTRIBUTES_MAX) all = undefined;
    else all.push([key, value]);
  });
  return all;
}

function scalarOf(anyValue: Span): string | undefined {
  let text: string | undefined = "";
  forEachField(anyValue, (reader, field, type) => {
    if (type === LengthDelimited && field === 1) text = stringOf(nextSpan(anyValue));
    if (type === Varint && field === 2) text = `${reader.bool()}`;
    if (type === Varint && field === 3) text = `${reader.int64()}`;
    if (type === Bit64 && field === 4) text = `${reader.double()}`;
  });
  return text;
}

function stringOf({ reader, start, length }: Span): string | undefined {
  if (length > STRING_BYTES_MAX) return undefined;
  return reader.payload.toString("utf8", start, start + length);
}

/** The last value of a length-delimited field; empty if there is none. */
function partOf(message: Span, field: number): Span {
  let last = { reader: message.reader, start: 0, length: 0 };
  forEachPart(message, field, (part) => (last = part));
  return last;
}

function forEachPart(message: Span, wanted: number, visit: (part: Span) => void): void {
  forEachField(message, (_, field, type) => {
    if (field === wanted && type === LengthDelimited) visit(nextSpan(message));
  });
}

/** Skips each field that `visit` does not read. */
function forEachField(
  message: Span,
  visit: (reader: BinaryReader, field: number, type: WireType) => void,
): void {
  const { reader } = message;
  const [outer, end] = [reader.pos, message.start + message.length];
  reader.pos = message.start;
  while (reader.pos < end) {
    const [field, type] = reader.tag();
    const start = reader.pos;
    visit(reader, field, type);
    if (reader.pos !== start) continue;
    if (type === LengthDelimited) nextSpan(message);
    else reader.skip(type, field);
  }
  if (reader.pos > end) throw new RangeError("a field exceeds its message");
  reader.pos = outer;
}

function nextSpan(message: Span): Span {
  const { reader } = message;
  const end = message.start + message.length;
  const length = reader.uint32();
  const start = reader.pos;
  if (start + length > end) throw new RangeError("a field exceeds its message");
  reader.pos += length;
  return { reader, start, length };
}
