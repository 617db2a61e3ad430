// Groups the inputs of a topology into subtopologies. Inputs that share state are in the same one,
// and partition N of a subtopology's inputs and stores is one task.

import { type AnyTopic, type ConsumerRecord, Fault } from "@odradek/client";
import {
  type KeyPartitioner,
  type PartitionFunction,
  partitionFunctionOf,
} from "./partitioners.ts";
import { type InputHandler, OPERATOR, type Operator, type States } from "./state.ts";

export interface TopologyOptions {
  /** Topics that handlers send to. Listing them reports a missing one at the start. */
  readonly outputs?: readonly AnyTopic[];
  /**
   * After this time without records or lag, a task's stream time advances with the wall clock, so
   * that its last windows close. Default: only records advance it.
   */
  readonly idleMs?: number;
  /**
   * A timestamp this far ahead of the wall clock fails its record. By default, a record that is
   * over an hour ahead is processed with a warning, but does not advance stream time.
   */
  readonly maxFutureMs?: number;
  /** The state and drained repartitions of other versions that this one abandons, by name. */
  readonly removed?: readonly string[];
  /**
   * How producers place the keys of an input, by its name. Queries use it, and so do the
   * repartitions that are joined with that input. A key in another partition stops an application
   * with state. Default: "murmur2", but "crc32" is accepted if all keys follow it.
   */
  readonly partitioners?: Readonly<Record<string, KeyPartitioner>>;
}

/** Returns the event time in epoch ms, or undefined for the timestamp of the record. */
export type TimestampExtractor<K = unknown, V = unknown> = (
  record: ConsumerRecord<K, V>,
) => number | undefined;

export interface PlanOptions extends TopologyOptions {
  /** By topic name. */
  readonly extractors?: ReadonlyMap<string, TimestampExtractor>;
}

/** What one call of `on`, `join` or `joinTables` adds to a topology. */
export interface TopologyNode {
  readonly handlers: readonly InputHandler[];
  readonly operators: readonly Operator[];
  /** Its handlers run before the tables of their topics are updated. */
  readonly precedesTables?: boolean;
}

export interface RepartitionTopic extends AnyTopic {
  readonly repartition: {
    readonly partitions: number | undefined;
    readonly from: readonly string[];
  };
}

export interface PlannedInput {
  /** The name in the cluster, which for a repartition topic differs from `topic.name`. */
  readonly name: string;
  readonly topic: AnyTopic;
  readonly isTable: boolean;
  /** False if it only fills a `localTable`, whose timestamps need not match those of streams. */
  readonly advancesTime: boolean;
  readonly timestampOf: TimestampExtractor | undefined;
  readonly handlers: readonly InputHandler[];
}

export interface PlannedSubtopology {
  /** Tables are first, so that they win a tie of timestamps. */
  readonly inputs: readonly PlannedInput[];
  /** The partitioner of repartitions, and the first guess of queries. */
  readonly partitioner: PartitionFunction;
  /** All keys of the inputs must follow one of these. Empty if they are not checked. */
  readonly possiblePartitioners: readonly PartitionFunction[];
  readonly operators: readonly Operator[];
  /** Whether it reads a repartition. */
  readonly isDownstream: boolean;
  /** Whether any of its rows can become due. */
  readonly isTimed: boolean;
  /** The upstream operators whose results its stream time waits for. */
  readonly awaited: readonly Operator[];
  /** Whether its records arrive in order, if a single task writes them. */
  readonly keepsWriterOrder: boolean;
}

export function isRepartition(topic: AnyTopic): topic is RepartitionTopic {
  return "repartition" in topic;
}

/** The input whose serde converts stored keys. Co-partitioned inputs serialize keys alike. */
export function keyInputOf({ inputs }: PlannedSubtopology): PlannedInput {
  return inputs[0] as PlannedInput;
}

export function operatorsOf(states: States = {}): Operator[] {
  return Object.values(states).map((state) => state[OPERATOR]);
}

/** The operators whose due rows lead to writes to this one, directly or through others. */
export function feedersOf(operator: Operator, all: readonly Operator[]): Operator[] {
  const reaches = ({ uses }: Operator): boolean =>
    operatorsOf(uses).some((used) => used === operator || reaches(used));
  return all.filter((one) => one.delay !== undefined && reaches(one));
}

export class ExecutionPlan {
  readonly id: string;
  readonly options: PlanOptions;
  /** From upstream to downstream: those that read repartitions come last, as they are declared. */
  readonly subtopologies: PlannedSubtopology[] = [];
  /** The subtopologies up to the last one that depends on the time of a repartition. */
  readonly aligned: readonly PlannedSubtopology[];
  readonly inputs: ReadonlyMap<string, PlannedInput>;
  readonly repartitions: readonly PlannedInput[];
  /** The names of the inputs that are not repartition topics. */
  readonly externalInputs: readonly string[];
  readonly operators: readonly Operator[];

  /** Throws Fault "configuration" for an empty topology or conflicting declarations. */
  constructor(id: string, nodes: readonly TopologyNode[], options: PlanOptions) {
    this.id = id;
    this.options = options;
    if (nodes.length === 0) throw this.#invalid("it has no input. Add one with on() or join()");
    const rankOf = (group: readonly TopologyNode[]): number =>
      nodes.findLastIndex(
        (node) =>
          group.includes(node) && handlersIn([node]).some(({ topic }) => isRepartition(topic)),
      );
    for (const group of this.#connect(nodes).sort((a, b) => rankOf(a) - rankOf(b))) {
      this.subtopologies.push(this.#subtopologyOf(group));
    }
    const last = this.subtopologies.findLastIndex(
      (one) => one.isDownstream && (one.isTimed || one.inputs.length > 1),
    );
    this.aligned = this.subtopologies.slice(0, last + 1);
    const inputs = this.subtopologies.flatMap((one) => one.inputs);
    this.inputs = new Map(inputs.map((input) => [input.name, input]));
    this.repartitions = inputs.filter(({ topic }) => isRepartition(topic));
    this.externalInputs = inputs.flatMap(({ name, topic }) => (isRepartition(topic) ? [] : name));
    this.operators = this.subtopologies.flatMap((one) => one.operators);
    for (const name of options.extractors?.keys() ?? []) {
      if (!this.inputs.has(name))
        throw this.#invalid(`timestamps() names "${name}", which is no input`);
    }
    for (const [name, { length }] of Map.groupBy(this.operators, (one) => one.name)) {
      if (length > 1) throw this.#invalid(`"${name}" is declared twice. Share or rename it`);
    }
    for (const name of Object.keys(options.partitioners ?? {})) {
      if (inputs.some(({ topic }) => topic.name === name)) continue;
      throw this.#invalid(`partitioners names "${name}", which is not one of its inputs`);
    }
  }

  subtopologyOf(input: string): PlannedSubtopology {
    const reads = ({ inputs }: PlannedSubtopology) => inputs.some(({ name }) => name === input);
    return this.subtopologies.find(reads) as PlannedSubtopology;
  }

  nameOf(topic: AnyTopic): string {
    return isRepartition(topic) ? this.repartitionTopicOf(topic.name) : topic.name;
  }

  repartitionTopicOf(name: string): string {
    return `${this.id}-${name}-repartition`;
  }

  changelogOf({ name }: Pick<Operator, "name">): string {
    return `${this.id}-${name}-changelog`;
  }

  /** The connected components of the nodes, each in the order of declaration. */
  #connect(nodes: readonly TopologyNode[]): TopologyNode[][] {
    const linksOf = (group: readonly TopologyNode[]): Set<unknown> => {
      const topics = handlersIn(group).map(({ topic }) => this.nameOf(topic));
      return new Set([...topics, ...operatorsIn(group)]);
    };
    let groups: TopologyNode[][] = [];
    for (const node of nodes) {
      const links = linksOf([node]);
      const linked = groups.filter((group) => !links.isDisjointFrom(linksOf(group)));
      const merged = new Set([...linked.flat(), node]);
      groups = groups.filter((group) => !linked.includes(group));
      groups.push(nodes.filter((one) => merged.has(one)));
    }
    return groups;
  }

  #subtopologyOf(nodes: readonly TopologyNode[]): PlannedSubtopology {
    const operators = operatorsIn(nodes);
    const byTopic = Map.groupBy(handlersIn(nodes), ({ topic }) => this.nameOf(topic));
    const inputs = [...byTopic].map(([name, handlers]): PlannedInput => {
      const { topic } = handlers[0] as InputHandler;
      if (handlers.some((one) => one.topic.key !== topic.key || one.topic.value !== topic.value)) {
        throw this.#invalid(`topic "${topic.name}" has different serdes. Declare it only once`);
      }
      const isTable = operators.some(({ source }) => source && handlers.includes(source));
      const advancesTime = !handlers.every((handler) =>
        operators.some(({ source, clock }) => source === handler && clock === "none"),
      );
      const timestampOf = this.options.extractors?.get(name);
      return { name, topic, isTable, advancesTime, timestampOf, handlers };
    });
    const repartitions = inputs.map(({ topic }) => topic).filter(isRepartition);
    const awaited = repartitions
      .flatMap(({ repartition }) => repartition.from)
      .flatMap((name) => this.#awaited(name));
    return {
      inputs: inputs.sort((a, b) => +b.isTable - +a.isTable),
      operators,
      ...this.#partitionersOf(inputs),
      isDownstream: repartitions.length > 0,
      isTimed: operators.some(({ clock }) => clock !== "none"),
      awaited,
      keepsWriterOrder: inputs.length === 1 && awaited.length === 0,
    };
  }

  /** Resolves a name in `from` to an operator of an earlier subtopology, and all that feed it. */
  #awaited(name: string): Operator[] {
    for (const { operators, awaited } of this.subtopologies) {
      const found = operators.find(({ delay }) => delay?.name === name);
      if (found !== undefined) return [found, ...feedersOf(found, operators), ...awaited];
    }
    const expected = "an aggregate with onClose, an event timer, or a left, outer or as-of join";
    throw this.#invalid(`from names "${name}": expected ${expected}, in an earlier stage`);
  }

  #partitionersOf(
    inputs: readonly PlannedInput[],
  ): Pick<PlannedSubtopology, "partitioner" | "possiblePartitioners"> {
    const declared = new Map(Object.entries(this.options.partitioners ?? {}));
    const [first, other] = new Set(
      inputs.flatMap(
        ({ topic }) => declared.get(topic.name) ?? (isRepartition(topic) ? [] : "murmur2"),
      ),
    );
    const hasRepartition = inputs.some(({ topic }) => isRepartition(topic));
    if (other === undefined && !(first === "manual" && hasRepartition)) {
      const partitioner = partitionFunctionOf(first);
      if (first === "manual") return { partitioner, possiblePartitioners: [] };
      const isKnown = hasRepartition || inputs.some(({ topic }) => declared.has(topic.name));
      const others = isKnown ? [] : [partitionFunctionOf("crc32")];
      return { partitioner, possiblePartitioners: [partitioner, ...others] };
    }
    const names = inputs.map(({ topic }) => topic.name).join(", ");
    const remedy =
      "Declare the same one for each, or send the records of one through repartition()";
    throw this.#invalid(
      `${names} are joined or share state, but differ in partitioners. ${remedy}`,
    );
  }

  #invalid(why: string): Fault {
    return new Fault("configuration", `Invalid topology "${this.id}": ${why}`);
  }
}

/** Includes the operators that callbacks use. */
function operatorsIn(nodes: readonly TopologyNode[]): Operator[] {
  const all = new Set(nodes.flatMap((node) => node.operators));
  for (const { uses } of all) for (const used of operatorsOf(uses)) all.add(used);
  return [...all];
}

function handlersIn(nodes: readonly TopologyNode[]): InputHandler[] {
  return [
    ...nodes.flatMap((node) => (node.precedesTables ? node.handlers : [])),
    ...operatorsIn(nodes).flatMap(({ source }) => source ?? []),
    ...nodes.flatMap((node) => (node.precedesTables ? [] : node.handlers)),
  ];
}
