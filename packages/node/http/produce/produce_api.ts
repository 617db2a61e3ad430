// `POST /topics/NAME` of Confluent's REST Proxy v2: authenticates and authorizes a request, reads
// and checks its records, and writes them with acks=all.

import {
  type AppContext,
  type Caller,
  type HttpApp,
  type HttpRequest,
  type HttpResponse,
  Router,
  serveLocal,
} from "@odradek/http";
import type { SchemaRegistry } from "@odradek/registry";
import { schemaRegistry } from "@odradek/serdes";
import { localFetch } from "../local_fetch.ts";
import { type BodyFormat, formatOf, parseBody, parsingMemory, quoted } from "./body.ts";
import { COPIES, ProduceBudget, type RequestMemory } from "./budget.ts";
import { Encoders } from "./encoding.ts";
import { ProduceError } from "./errors.ts";
import { responseOf } from "./outcomes.ts";
import { checkBrokerPermission, checkPermission } from "./permissions.ts";
import { refreshPartitions, UserProducers } from "./producers.ts";
import { type PreparedRecords, prepareRecords, registerSchemas } from "./records.ts";
import type { TopicRules } from "./topic_rules.ts";

export interface ProduceApiOptions {
  readonly context: AppContext;
  readonly registry: HttpApp & Pick<SchemaRegistry, "verify" | "dryRun">;
  readonly rulesOf: (topic: string) => Promise<TopicRules | undefined>;
  /** The part of the memory plan for requests in progress. */
  readonly memoryBytes: number;
}

interface Target {
  readonly caller: Caller;
  readonly topic: string;
  readonly partition: number | undefined;
  readonly format: BodyFormat;
  readonly rules: TopicRules;
  readonly reservation: RequestMemory;
}

const ROUTER = new Router({
  "POST /topics/:topic": true,
  "POST /topics/:topic/partitions/:partition": true,
});
/** The objects of a record that waits in a producer, and its entry in the response. */
const RECORD_BYTES = 512;
/** A check may have to wait for the start of the registry's parser thread. */
const REGISTRY_TIMEOUT_MS = 20_000;

export class ProduceApi {
  readonly #options: ProduceApiOptions;
  readonly #budget: ProduceBudget;
  readonly #producers: UserProducers;
  readonly #encoders = new Encoders();

  constructor(options: ProduceApiOptions) {
    this.#options = options;
    this.#budget = new ProduceBudget(options.memoryBytes);
    this.#producers = new UserProducers(options.context);
  }

  /** Throws HttpError if no record was sent. */
  async handle(request: HttpRequest): Promise<HttpResponse> {
    const { access } = this.#options.context;
    const { principal, credentials } = await access.identify(request);
    const { route, params } = ROUTER.match(request);
    const { topic = "" } = params;
    const user = `${principal.type}:${principal.name}`;
    const caller = { principal, clientAddress: request.clientAddress, api: route };
    checkPermission(access, { caller, credentials, topic });
    const partition = partitionOf(params["partition"]);
    const format = formatOf(request);
    const rules = await this.#options.rulesOf(topic);
    if (rules === undefined) {
      throw new ProduceError("TOPIC_NOT_FOUND", `Topic ${quoted(topic)} does not exist: create it`);
    }
    using reservation = this.#budget.reserve(`${request.clientAddress} ${user}`);
    const target = { caller, topic, partition, format, rules, reservation };
    const prepared = await this.#prepare(request, target);
    using borrowed = this.#producers.borrow(credentials);
    await refreshPartitions(borrowed.cluster, topic, rules.partitionCount);
    if (Object.values(prepared.encoders).some(({ register }) => register !== undefined)) {
      await checkBrokerPermission(borrowed.cluster, topic);
    }
    // The first write: whatever can reject the request must precede it.
    const schemaIds = await registerSchemas(prepared);
    const outcomes = await Promise.allSettled(
      prepared.records.map(({ partition: chosen, ...record }) =>
        borrowed.producer.send({
          topic,
          ...record,
          ...(chosen !== undefined && { partition: chosen }),
        }),
      ),
    );
    if (outcomes.some(({ status }) => status === "rejected")) borrowed.retire();
    return responseOf(outcomes, schemaIds);
  }

  close(): void {
    this.#producers.close();
  }

  async #prepare(request: HttpRequest, target: Target): Promise<PreparedRecords> {
    const { topic, partition, format, rules, reservation } = target;
    const received = (length: number): void => reservation.grow(COPIES * length);
    const bytes = await request.body(this.#budget.bodyBytesMax, received);
    const { peakBytes, keptBytes } = parsingMemory(bytes);
    reservation.grow(peakBytes);
    const body = parseBody(bytes, format);
    // One of the body's copies is already reserved for its parsed values.
    reservation.shrink(peakBytes - Math.max(0, keptBytes - bytes.length));
    const headerCount = body.records.reduce((sum, { headers }) => sum + headers.length, 0);
    reservation.grow(RECORD_BYTES * (body.records.length + headerCount));
    const encoding = {
      topic,
      body,
      registry: this.#registryFor(target.caller, "handle"),
      dryRun: this.#registryFor(target.caller, "dryRun"),
    };
    const key = await this.#encoders.of("key", encoding);
    const value = await this.#encoders.of("value", encoding);
    let reservedBytes = bytes.length;
    return await prepareRecords(body, {
      topic,
      rules,
      partition,
      encoders: { key, value },
      verify: (claims) => this.#options.registry.verify(claims),
      encoded(size) {
        // The excess is held as a record and in a batch.
        if (size > reservedBytes) reservation.grow(2 * (size - reservedBytes));
        reservedBytes = Math.max(0, reservedBytes - size);
      },
    });
  }

  #registryFor(caller: Caller, method: "handle" | "dryRun") {
    const { registry, context } = this.#options;
    const app: HttpApp = {
      handle: (request) => registry[method](request),
      errorResponse: (error) => registry.errorResponse(error),
      close: () => Promise.resolve(),
    };
    const fetch = localFetch(caller, (local) => serveLocal(app, local, context.logger));
    const onWarning = ({ message }: { message: string }): void => context.logger.debug(message);
    const options = { fetch, onWarning, retries: 0, timeoutMs: REGISTRY_TIMEOUT_MS };
    return schemaRegistry("http://registry", options);
  }
}

function partitionOf(segment: string | undefined): number | undefined {
  if (segment === undefined) return undefined;
  if (/^\d{1,9}$/.test(segment)) return Number(segment);
  const message = `Invalid partition ${quoted(segment)}: expected a number`;
  throw new ProduceError("PARTITION_NOT_FOUND", message);
}
