// Turns a request's frame into an answer: reads the header, finds the endpoint for the API and its
// version, decodes the request and calls the handler. Also decides what the client gets if any of
// that fails. `connection.ts` calls it.

import { Bug, Fault, type FaultKind, reason } from "@odradek/base";
import {
  type Eventual,
  isLater,
  type ResultListener,
  PendingResult,
  whenSettled,
} from "@odradek/base/async/pending";
import { apiName } from "@odradek/protocol/apis";
import { Refusal } from "@odradek/protocol/refusal";
import { FEW_ELEMENTS, readRequest, RequestTooLarge } from "@odradek/protocol/request_limits";
import { ErrorCodes } from "@odradek/protocol/schema/error_codes";
import { StepwiseEncoder } from "@odradek/protocol/schema/stepwise";
import { Malformed } from "@odradek/protocol/wire/malformed";
import { Reader } from "@odradek/protocol/wire/reader";
import { RequestHeader, ResponseHeader } from "@odradek/protocol/header";
import type { Writer } from "@odradek/protocol/wire/writer";
import { runSliced } from "./answers/sliced_work.ts";
import type { LargeRequests, ReleaseCharge } from "./bounds/large_requests.ts";
import { FETCH_OF_FOLLOWER, ROWS, rowOfKey } from "./counters/request_counters.ts";
import { ThreadCounters } from "./counters/thread_counters.ts";
import { RemovedVersion } from "./incoming/removed_version.ts";
import { ShutdownFault } from "./incoming/shutdown_fault.ts";
import type { Logger } from "./logging.ts";
import type { ConnectionFacts, Hooks, RequestContext } from "./context.ts";
import type { Endpoint } from "./endpoint.ts";
import type { ClientQuotas } from "./quotas/client_quotas.ts";
import { throttled } from "./quotas/throttled.ts";

/** A frame whose header has been read and whose API and version are served. */
export interface Opened {
  readonly endpoint: Endpoint;
  readonly version: number;
  readonly correlationId: number;
  readonly clientId: string | null;
  /** Positioned at the request body. */
  readonly body: Reader;
  readonly isUnknownVersion: boolean;
  /** Where it is counted: see `RequestCounters`. */
  row: number;
}

/** Copies the bytes, since those of the frame are valid only during the call. */
export function keptOf(opened: Opened): Opened {
  const { bytes, position } = opened.body;
  return { ...opened, body: new Reader(bytes.slice(), position) };
}

/** The response to send, and whether the connection stays open. */
export interface RequestOutcome {
  /** Undefined: nothing is sent. */
  readonly answer: unknown;
  /** The version of the response. It is 0 if the requested version is not served. */
  readonly version: number;
  readonly closes: boolean;
  /** The throttle time after the response, in ms (KIP-219). Absent: not throttled. */
  readonly throttleMs?: number;
}

export interface DispatchOptions {
  readonly endpoints: readonly Endpoint[];
  readonly hooks: Hooks;
  readonly logger: Logger;
  /** An invariant is broken: the process must exit. */
  readonly fatal: (bug: Bug) => void;
  /** The counters of the thread. Absent: new ones, which are never read. */
  readonly counters?: ThreadCounters | undefined;
  /** The quotas of clients. Absent: no client has any. */
  readonly quotas?: ClientQuotas | undefined;
  /** Absent: large requests never wait. */
  readonly largeRequests?: LargeRequests | undefined;
  /** Called when a connection with `reportsEnd` ends, on the thread that has it then. */
  readonly connectionEnded?: (connection: ConnectionFacts) => void;
}

interface DecodedRequest {
  readonly opened: Opened;
  readonly request: unknown;
  readonly context: RequestContext;
}

interface Completion {
  respond(decoded: DecodedRequest, answer: unknown): Eventual<RequestOutcome>;
  fail(decoded: DecodedRequest, error: unknown): RequestOutcome;
}

/** A request whose handler has to wait. */
class RunningRequest extends PendingResult<RequestOutcome> implements ResultListener<unknown> {
  readonly #completion: Completion;
  readonly #decoded: DecodedRequest;

  constructor(completion: Completion, decoded: DecodedRequest) {
    super();
    this.#completion = completion;
    this.#decoded = decoded;
  }

  settled(answer: unknown): void {
    let outcome: Eventual<RequestOutcome>;
    try {
      outcome = this.#completion.respond(this.#decoded, answer);
    } catch (error) {
      return this.failed(error);
    }
    this.resolve(outcome);
  }

  failed(error: unknown): void {
    let outcome: RequestOutcome;
    try {
      outcome = this.#completion.fail(this.#decoded, error);
    } catch (thrown) {
      // The endpoint of a forwarded request may leave an error to the envelope.
      return this.reject(thrown);
    }
    this.resolve(outcome);
  }
}

export class Dispatch {
  readonly hooks: Hooks;
  readonly #endpoints: ReadonlyMap<number, Endpoint>;
  /** By counter row and version. */
  readonly #errorCodes: (ErrorCodes[] | undefined)[] = Array.from({ length: ROWS });
  readonly #logger: Logger;
  readonly #fatal: (bug: Bug) => void;
  readonly #quotas: ClientQuotas | undefined;
  readonly #largeRequests: LargeRequests | undefined;
  readonly #completion: Completion = {
    respond: (decoded, answer) => this.#respond(decoded, answer),
    fail: (decoded, error) => this.#failed(decoded, error),
  };
  /** The counters of the thread. */
  readonly counters: ThreadCounters;
  readonly connectionEnded: DispatchOptions["connectionEnded"];

  constructor(options: DispatchOptions) {
    const { endpoints, hooks, logger, fatal, counters, quotas } = options;
    this.connectionEnded = options.connectionEnded;
    this.#endpoints = new Map(endpoints.map((one) => [one.api.key, one]));
    this.hooks = hooks;
    this.#logger = logger;
    this.#fatal = fatal;
    this.#quotas = quotas;
    this.#largeRequests = options.largeRequests;
    this.counters = counters ?? new ThreadCounters();
  }

  /** The number of requests that failed because of a bug. */
  get bugs(): number {
    return this.counters.bugs;
  }

  /** Whether there is an endpoint for an API, in any version. */
  serves(key: number): boolean {
    return this.#endpoints.has(key);
  }

  /** Throws Malformed; the connection then closes without a response, as in Kafka. */
  open(frame: Uint8Array): Opened {
    const reader = new Reader(frame);
    const header = RequestHeader.codec(1).read(reader);
    const {
      requestApiKey: key,
      requestApiVersion: version,
      correlationId,
      clientId,
    } = header;
    const endpoint = this.#endpoints.get(key);
    if (endpoint === undefined) {
      const problem = "not enabled on this listener";
      throw new Malformed(`Cannot serve ${apiName(key)} to ${clientText(clientId)}: ${problem}`);
    }
    const { 0: min, 1: max } = endpoint.versions;
    const isUnknownVersion = version < min || version > max;
    if (isUnknownVersion && endpoint.unknownVersion === undefined) {
      const request = `${apiName(key)} version ${version} to ${clientText(clientId)}`;
      const problem = `Cannot serve ${request}: supported versions are ${min} to ${max}`;
      // Without a client id, it may be any protocol whose messages begin with zeros.
      if (version < 0 || version > max || !clientId) throw new Malformed(problem);
      throw new RemovedVersion(`${problem}. Upgrade its Kafka client`);
    }
    if (!isUnknownVersion && endpoint.api.requestHeaderVersion(version) === 2) {
      skipTags(reader);
    }
    return {
      endpoint,
      version,
      correlationId,
      clientId,
      body: reader,
      isUnknownVersion,
      row: rowOfKey(key),
    };
  }

  /** Throws Malformed for an invalid body, before the request has any effect. */
  run(opened: Opened, context: RequestContext): Eventual<RequestOutcome> {
    const quotas = this.#quotas;
    if (quotas?.isOn !== true) return this.#carryOut(opened, context);
    return throttled(quotas, { opened, context }, () => this.#carryOut(opened, context));
  }

  #carryOut(opened: Opened, context: RequestContext): Eventual<RequestOutcome> {
    const { endpoint, version, body } = opened;
    if (opened.isUnknownVersion) {
      return this.#answered({ ...opened, version: 0 }, endpoint.unknownVersion?.());
    }
    const { request, elements } = readRequest(endpoint.api, body, version);
    const limiter = this.#largeRequests;
    if (elements <= FEW_ELEMENTS || limiter === undefined) {
      return this.#handle(opened, request, context);
    }
    const large = { api: endpoint.api.name, elements, isUrgent: isUrgent(endpoint, elements) };
    const release = limiter.tryAdmit(large);
    if (release !== undefined) {
      return charged(release, () => this.#handle(opened, request, context));
    }
    return this.#handleLater(opened, limiter.admit(large), context);
  }

  /** Decodes the request again, so that it takes little memory while it waits. */
  async #handleLater(
    opened: Opened,
    admission: Promise<ReleaseCharge>,
    context: RequestContext,
  ): Promise<RequestOutcome> {
    return await charged(await admission, () => {
      const { request } = readRequest(opened.endpoint.api, opened.body, opened.version);
      return this.#handle(opened, request, context);
    });
  }

  #handle(
    opened: Opened,
    request: unknown,
    context: RequestContext,
  ): Eventual<RequestOutcome> {
    const { endpoint, version } = opened;
    if (endpoint.isOfFollower?.(request, version) === true) opened.row = FETCH_OF_FOLLOWER;
    const decoded = { opened, request, context };
    try {
      const answer = endpoint.handle(request, context);
      if (!isLater(answer)) return this.#respond(decoded, answer);
      const running = new RunningRequest(this.#completion, decoded);
      whenSettled(answer, running);
      return running;
    } catch (error) {
      return this.#failed(decoded, error);
    }
  }

  /** Encodes the arrays of a large response in slices, so that writing it takes little time. */
  #respond(decoded: DecodedRequest, answer: unknown): Eventual<RequestOutcome> {
    const { opened, context } = decoded;
    if (answer === undefined) return this.#answered(opened, answer, context.unsentResponse);
    const { api } = opened.endpoint;
    const clock = this.#largeRequests?.clock;
    if (api.response.isFrequent || clock === undefined) return this.#answered(opened, answer);
    const encoder = StepwiseEncoder.of(api.response, opened.version);
    const isLarge = typeof answer === "object" && answer !== null && encoder.isLarge(answer);
    // An abort drops a sliced response, but ends only the wait of a ShareFetch.
    if (!isLarge || TIME_CRITICAL.test(api.name) || api.name === "ShareFetch") {
      return this.#answered(opened, answer);
    }
    const encode = async () => await runSliced(clock, encoder.encodeArrays(answer), context);
    return encode().then(
      (encoded) => this.#answered(opened, encoded),
      (error: unknown) => this.#failed(decoded, error),
    );
  }

  /** Counts the error codes of `draft`, which may be a response that is not sent. */
  #answered({ endpoint, row, version }: Opened, answer: unknown, draft = answer): RequestOutcome {
    const byVersion = (this.#errorCodes[row] ??= []);
    const codes = (byVersion[version] ??= ErrorCodes.of(endpoint.api.response, version));
    codes.count(draft, this.counters.requests, row);
    return { answer, version, closes: false };
  }

  #refused(opened: Opened, request: unknown, refusal: Refusal): RequestOutcome {
    const answer = opened.endpoint.refuse(request, refusal, opened.version);
    if (answer === undefined) this.counters.requests.countError(opened.row, refusal.code);
    return this.#answered(opened, answer);
  }

  #failed({ opened, request, context }: DecodedRequest, error: unknown): RequestOutcome {
    if (error instanceof Refusal) return this.#refused(opened, request, error);
    const { endpoint, version } = opened;
    // An abandoned request gets no response: without a top-level error code, a rejection would look
    // like an empty list. The client has sent EOF, so the connection closes after its last request.
    if (context.signal.aborted && error === context.signal.reason) {
      return { answer: undefined, version, closes: false };
    }
    if (error instanceof Bug) this.#fatal(error);
    const { name } = endpoint.api;
    if (error instanceof Fault) {
      this.#logger[error instanceof ShutdownFault ? "debug" : "error"](
        { api: name, version, err: error },
        `${name} failed: ${error.message}`,
      );
      const code = STORAGE.has(error.kind) ? "KAFKA_STORAGE_ERROR" : "UNKNOWN_SERVER_ERROR";
      return this.#refused(opened, request, new Refusal(code));
    }
    this.counters.metBug();
    this.#logger.error(
      { api: name, version, err: error },
      `Bug in ${name}: ${reason(error)}`,
    );
    const refusal = new Refusal("UNKNOWN_SERVER_ERROR");
    return { ...this.#refused(opened, request, refusal), closes: true };
  }
}

const LOGGED_CLIENT_ID_LENGTH_MAX = 256;

function clientText(clientId: string | null): string {
  return `client ${JSON.stringify((clientId ?? "").slice(0, LOGGED_CLIENT_ID_LENGTH_MAX))}`;
}

/** A delay of these requests stalls replication, or costs a member its session. */
const TIME_CRITICAL = /^(AlterPartition|OffsetForLeaderEpoch|OffsetCommit|SyncGroup|\w*Heartbeat)$/;
const TIME_CRITICAL_ELEMENTS_MAX = 50_000;

/** Overlapping requests must start in order, and a fetch is idle for most of its time. */
function isUrgent({ overlaps, readsInPlace, api }: Endpoint, elements: number): boolean {
  if (elements <= TIME_CRITICAL_ELEMENTS_MAX && TIME_CRITICAL.test(api.name)) return true;
  return overlaps || readsInPlace || api.name === "Fetch" || api.name === "ShareFetch";
}

/** Releases the charge when the request is complete. */
function charged(
  release: ReleaseCharge,
  handle: () => Eventual<RequestOutcome>,
): Eventual<RequestOutcome> {
  let outcome: Eventual<RequestOutcome> | undefined;
  try {
    outcome = handle();
    return isLater(outcome) ? Promise.resolve(outcome).finally(release) : outcome;
  } finally {
    if (!isLater(outcome)) release();
  }
}

/** Kinds of faults after which a client is to try again. */
const STORAGE: ReadonlySet<FaultKind> = new Set(["disk", "disk full", "process"]);

/**
 * Writes a response with its header, without a size. Throws Unsupported if the version cannot
 * represent it.
 */
export function writeAnswer(
  writer: Writer,
  opened: Opened,
  { answer, version }: RequestOutcome,
): void {
  const { api } = opened.endpoint;
  const header = { correlationId: opened.correlationId };
  ResponseHeader.codec(api.responseHeaderVersion(version)).write(writer, header);
  api.response.codec(version).write(writer, answer as never);
}

/** Writes a response with its size prefix. */
export function writeFrame(writer: Writer, opened: Opened, outcome: RequestOutcome): void {
  const start = writer.length;
  writer.int32(0);
  // Tokens without a header are answered in kind: see security/gate.ts.
  if (outcome.answer instanceof Uint8Array) writer.copy(outcome.answer);
  else writeAnswer(writer, opened, outcome);
  writer.patchInt32(start, writer.length - start - 4);
}

/** The tagged fields of a header: none is known. */
function skipTags(reader: Reader): void {
  const count = reader.uvarint() >>> 0;
  if (count > FEW_ELEMENTS) {
    throw new RequestTooLarge(`The request header has more than ${FEW_ELEMENTS} tagged fields`);
  }
  for (let i = 0; i < count; i++) {
    reader.uvarint();
    reader.skip(reader.uvarint() >>> 0);
  }
}
