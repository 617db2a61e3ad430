// Makes spans of what clients write and handle. The program passes the API of OpenTelemetry, so
// that the package need not depend on it.

import { wrongArgument } from "../settings.ts";
import { type EventAttributes, HANDLINGS, SENDS } from "./channels.ts";
import type { ProcessEvent } from "./process_event.ts";
import type { SendEvent } from "./send_event.ts";
import type { TraceHeaders, TracePropagator } from "./trace_headers.ts";

interface TraceContext {
  getValue(key: symbol): unknown;
  setValue(key: symbol, value: unknown): TraceContext;
  deleteValue(key: symbol): TraceContext;
}

interface SpanPlace {
  readonly traceId: string;
  readonly spanId: string;
  readonly traceFlags: number;
}

interface OpenSpan {
  setAttributes(attributes: EventAttributes): unknown;
  setStatus(status: { readonly code: number; readonly message: string }): unknown;
  end(): void;
}

interface SpanStart {
  readonly kind: number;
  readonly attributes: EventAttributes;
  readonly links: { readonly context: SpanPlace }[];
}

/** The part of `@opentelemetry/api` that `openTelemetry` uses. */
export interface OpenTelemetryApi {
  readonly context: {
    active(): TraceContext;
    with<T>(context: TraceContext, work: () => T): T;
  };
  readonly propagation: {
    inject(context: TraceContext, headers: TraceHeaders): void;
    extract(context: TraceContext, headers: Readonly<TraceHeaders>): TraceContext;
  };
  readonly trace: {
    getTracer(name: string): {
      startSpan(name: string, start: SpanStart, parent: TraceContext): OpenSpan;
    };
    setSpan(context: TraceContext, span: OpenSpan): TraceContext;
    getSpanContext(context: TraceContext): SpanPlace | undefined;
  };
  readonly ROOT_CONTEXT: TraceContext;
}

/** OpenTelemetry's numbers. */
const KINDS = { producer: 3, consumer: 4 };
const ERROR_STATUS = 2;
/** So many does an SDK keep of a span. */
const LINKS_MAX = 128;

const NAME = "@odradek/client";

/** Those that are in use, by their API. */
const tracings = new WeakMap<object, OpenTelemetryTracing>();

export interface OpenTelemetryTracing extends TracePropagator, Disposable {}

/**
 * Creates a span for each operation on the channels `odradek.client.send` and
 * `odradek.client.process`, for all clients in the process, until the result is disposed. Pass the
 * result to `connect` as `propagator` to propagate trace context in record headers.
 */
export function openTelemetry(api: OpenTelemetryApi): OpenTelemetryTracing {
  if (typeof api?.trace?.getTracer !== "function") {
    throw wrongArgument("api", api, "the @opentelemetry/api module");
  }
  const { context, propagation, trace } = api;
  const before = tracings.get(trace);
  if (before !== undefined) return before;
  const stops = [follow(api, SENDS, KINDS.producer), follow(api, HANDLINGS, KINDS.consumer)];
  const tracing: OpenTelemetryTracing = {
    inject: (headers) => propagation.inject(context.active(), headers),
    within: (headers, handle) =>
      context.with(propagation.extract(context.active(), headers), handle),
    [Symbol.dispose]: () => {
      tracings.delete(trace);
      for (const stop of stops) stop();
    },
  };
  tracings.set(trace, tracing);
  return tracing;
}

type TracedEvent = SendEvent & Pick<ProcessEvent, "batch"> & { readonly error?: unknown };

/** Returns what ends it. */
function follow(api: OpenTelemetryApi, tracing: typeof SENDS, kind: number): () => void {
  const { context, propagation, trace } = api;
  const tracer = trace.getTracer(NAME);
  const spans = new WeakMap<object, OpenSpan>();
  const listeners = {
    start: (event: TracedEvent) => {
      const { attributes, headers } = event;
      const parent = propagation.extract(context.active(), headers);
      const operation = attributes["messaging.operation.name"];
      const name = `${operation} ${attributes["messaging.destination.name"]}`;
      const span = tracer.startSpan(name, { kind, attributes, links: linksOf(api, event) }, parent);
      spans.set(event, span);
      // What the records or the handler bring forth belongs to the span.
      propagation.inject(trace.setSpan(parent, span), headers);
    },
    error: (event: TracedEvent) => {
      const { error } = event;
      const message = error instanceof Error ? error.message : String(error);
      spans.get(event)?.setStatus({ code: ERROR_STATUS, message });
    },
    asyncEnd: (event: TracedEvent) => {
      const span = spans.get(event);
      span?.setAttributes(event.attributes);
      span?.end();
    },
  };
  const stops = Object.entries(listeners).map(([step, listen]) => {
    const channel = tracing[step as keyof typeof listeners];
    const hear = (event: unknown): void => listen(event as TracedEvent);
    channel.subscribe(hear);
    return () => channel.unsubscribe(hear);
  });
  return () => {
    for (const stop of stops) stop();
  };
}

/** The spans that have written the records of a batch. */
function linksOf(
  { propagation, trace, ROOT_CONTEXT }: OpenTelemetryApi,
  { batch = [] }: Pick<ProcessEvent, "batch">,
): SpanStart["links"] {
  const links: SpanStart["links"] = [];
  for (const headers of batch) {
    const context = trace.getSpanContext(propagation.extract(ROOT_CONTEXT, headers));
    if (context !== undefined) links.push({ context });
    if (links.length === LINKS_MAX) break;
  }
  return links;
}
