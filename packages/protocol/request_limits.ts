// Limits what a node decodes of a request. One byte can become an element that takes hundreds of
// bytes to serve, so `socket.request.max.bytes` alone limits neither memory nor CPU time.

import type { AnyApi } from "./schema/mod.ts";
import { Malformed } from "./wire/malformed.ts";
import { type ReadBudget, Reader, TAGGED_FIELDS } from "./wire/reader.ts";

/** For all arrays of one name together, such as the `partitions` of all topics. */
const ELEMENTS_MAX = 250_000;
/** For the whole request: 250,000 topics, each with a partition that has three replicas. */
export const TOTAL_ELEMENTS_MAX = 1_250_000;
const LOWEST_LIMIT = 100;
/** A request with more elements counts as large. */
export const FEW_ELEMENTS = 1000;
export const STRING_BYTES_MAX = 16 * 1024 * 1024;
/** A topic name has at most 249 characters. */
const USUAL_NAME_LENGTH = 255;

/** The other limits, by field, by API, or by `API.field`. */
const EXCEPTIONS: readonly [limit: number, names: string][] = [
  // Several for each partition, and cheap.
  [1_000_000, "replicas newIsr newIsrWithEpochs acknowledgeTypes configurationKeys"],
  // The groups, transactions or share partitions of one broker.
  [100_000, "groupIds groupsNames OffsetFetch.groups DescribeShareGroupOffsets.groups"],
  [100_000, "transactionalIds transactions WriteTxnMarkers users"],
  [50_000, "InitializeShareGroupState ReadShareGroupState WriteShareGroupState"],
  [50_000, "DeleteShareGroupState ReadShareGroupStateSummary"],
  [ELEMENTS_MAX, "stateBatches configs brokerIds"],
  // Kafka's controller writes at most 10,000 records for one of these requests.
  [50_000, "CreateTopics DeleteTopics CreatePartitions AlterConfigs IncrementalAlterConfigs"],
  [50_000, "CreateAcls DeleteAcls AlterClientQuotas AlterUserScramCredentials"],
  [50_000, "AlterSwitch AlterSwitch.configs"],
  [10_000, "CreateCopy.configs CompleteCopy CopyScramCredentials"],
  [10_000, "CheckMirror AlterMirror AlterMirror.configs UpdateMirror.configs"],
  [50_000, "UpdateMirror"],
  // The members or tasks of one group.
  [100_000, "StreamsGroupHeartbeat"],
  [50_000, "LeaveGroup SyncGroup StreamsGroupTopologyDescriptionUpdate"],
  // One request of `leader-election --election-type most-complete`.
  [FEW_ELEMENTS, "ElectLeaders.elections ElectLeaders.considered"],
  // A broker splits its report of leaderless logs.
  [FEW_ELEMENTS, "replicaLogs"],
  // These do not grow with the cluster.
  [LOWEST_LIMIT, "protocols"],
  [FEW_ELEMENTS, "components renewers owners clientTags featureUpdates resourceTypes"],
  [FEW_ELEMENTS, "statesFilter typesFilter stateFilters dirs directories"],
  [FEW_ELEMENTS, "BrokerRegistration BrokerHeartbeat ControllerRegistration"],
  [FEW_ELEMENTS, "Vote BeginQuorumEpoch EndQuorumEpoch DescribeQuorum FetchSnapshot"],
  [FEW_ELEMENTS, "AddRaftVoter UpdateRaftVoter"],
];

const LIMITS: ReadonlyMap<string, number> = new Map(
  EXCEPTIONS.flatMap(([limit, names]) => names.split(" ").map((name) => [name, limit])),
);

export function elementsMax(api: string, field: string): number {
  if (field === TAGGED_FIELDS) return 2 * ELEMENTS_MAX;
  return LIMITS.get(`${api}.${field}`) ?? LIMITS.get(field) ?? LIMITS.get(api) ?? ELEMENTS_MAX;
}

export class RequestTooLarge extends Malformed {}

/** Counts the contents of one message while it is read. Its methods throw RequestTooLarge. */
export class MessageBudget implements ReadBudget {
  elements = 0;
  readonly #api: string;
  /** A message has few arrays, so a list is faster than a map. */
  readonly #fields: { readonly name: string; count: number; max: number }[] = [];
  #stringBytes = 0;
  #hasLongString = false;

  constructor(api: string) {
    this.#api = api;
  }

  takeElements(field: string, count: number): void {
    let used = this.#fields.find(({ name }) => name === field);
    if (used === undefined) {
      used = { name: field, count: 0, max: LOWEST_LIMIT };
      this.#fields.push(used);
    }
    used.count += count;
    this.elements += count;
    // Most requests are too small to need the lookup.
    if (used.count > used.max) used.max = elementsMax(this.#api, field);
    if (used.count > used.max) throw this.#exceeded(`${used.max} elements in ${field}`);
    if (this.elements > TOTAL_ELEMENTS_MAX) throw this.#exceeded(`${TOTAL_ELEMENTS_MAX} elements`);
  }

  takeString(bytes: number): void {
    this.#stringBytes += bytes;
    this.#hasLongString ||= bytes > USUAL_NAME_LENGTH;
    if (this.#stringBytes > STRING_BYTES_MAX) {
      throw this.#exceeded(`${STRING_BYTES_MAX} bytes of strings`);
    }
  }

  /** Handlers copy a name into the key, record or error message of each element below it. */
  checkLongNames(message: object): void {
    if (!this.#hasLongString || repeatedLength(message, 0) <= STRING_BYTES_MAX) return;
    throw this.#exceeded(`${STRING_BYTES_MAX} bytes of long names, counted for each element`);
  }

  #exceeded(limit: string): RequestTooLarge {
    return new RequestTooLarge(`${this.#api} has more than ${limit}; send smaller requests`);
  }
}

function repeatedLength(struct: object, inherited: number): number {
  const values = Object.values(struct);
  let length = inherited;
  for (const value of values) {
    if (typeof value === "string") length += Math.max(0, value.length - USUAL_NAME_LENGTH);
  }
  let sum = 0;
  for (const value of values) {
    for (const element of Array.isArray(value) ? value : []) {
      sum += length + (typeof element === "object" ? repeatedLength(element, length) : 0);
    }
  }
  return sum;
}

export interface DecodedRequest {
  readonly request: unknown;
  /** The elements of all its arrays, and its tagged fields. */
  readonly elements: number;
}

/** Does not advance `body`. Throws Malformed, or RequestTooLarge before allocating the excess. */
export function readRequest(api: AnyApi, body: Reader, version: number): DecodedRequest {
  const reader = new Reader(body.bytes, body.position, body.end);
  const budget = new MessageBudget(api.name);
  reader.budget = budget;
  const request = api.request.read(reader, version);
  budget.checkLongNames(request as object);
  return { request, elements: budget.elements };
}

/** A reader with the limits of a request, for a message that a client has embedded in one. */
export function embeddedReader(name: string, bytes: Uint8Array): Reader {
  const reader = new Reader(bytes);
  reader.budget = new MessageBudget(name);
  return reader;
}
