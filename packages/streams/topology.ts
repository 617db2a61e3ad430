// The description of an application: its inputs, with their state and handlers.

import type { ConsumerRecord } from "@odradek/client";
import { wrongArgument } from "@odradek/client/internal";
import {
  isRepartition,
  operatorsOf,
  type TimestampExtractor,
  type TopologyNode,
  type TopologyOptions,
  ExecutionPlan,
} from "./engine/plan.ts";
import type {
  InputHandler,
  NoStates,
  OperatorStep,
  States,
  StreamHandler,
} from "./engine/state.ts";
import {
  arrayOf,
  checkArgument,
  checkFields,
  FUNCTION,
  integerFrom,
  NAME,
  OBJECT,
  optional,
  STATES,
  STRING,
  TOPIC,
} from "./operators/arguments.ts";
import { AsOfJoin, type AsOfJoinOptions, type AsOfJoinType } from "./operators/as_of_join.ts";
import type { InputTopic } from "./operators/stored_record.ts";
import {
  type JoinEvent,
  type JoinOptions,
  type JoinType,
  StreamJoin,
} from "./operators/stream_join.ts";
import { type TableJoinEvent, type TableJoinOptions, tableJoin } from "./operators/table_join.ts";

/** Begins a topology. `id` is its group id, and the prefix of its internal topics. */
export function topology(id: string, options: TopologyOptions = {}): StreamTopology {
  checkArgument("application id", id, NAME);
  checkFields("topology()", options, {
    outputs: optional(arrayOf(TOPIC)),
    idleMs: optional(integerFrom(1)),
    maxFutureMs: optional(integerFrom(0)),
    removed: optional(arrayOf(STRING)),
    partitioners: optional(OBJECT),
  });
  return new StreamTopology(id, options);
}

/** It holds no state, so any number of instances and test drivers can run it. */
export class StreamTopology {
  readonly id: string;
  readonly #options: TopologyOptions;
  readonly #nodes: TopologyNode[] = [];
  readonly #extractors = new Map<string, TimestampExtractor>();

  constructor(id: string, options: TopologyOptions) {
    this.id = id;
    this.#options = options;
  }

  static plan(given: StreamTopology): ExecutionPlan {
    if (!(given instanceof StreamTopology)) throw wrongArgument("topology", given, "a topology()");
    const options = { ...given.#options, extractors: given.#extractors };
    return new ExecutionPlan(given.id, given.#nodes, options);
  }

  /** Takes the event time of an input from its records. It replaces their timestamp everywhere. */
  timestamps<K, V>(topic: InputTopic<K, V>, extractor: TimestampExtractor<K, V>): this {
    checkArgument("topic", topic, TOPIC);
    checkArgument("extractor", extractor, FUNCTION);
    const { name } = topic;
    if (isRepartition(topic) || this.#extractors.has(name)) {
      throw wrongArgument(
        "topic",
        name,
        "an input without an extractor. Repartitions inherit time",
      );
    }
    this.#extractors.set(name, extractor as TimestampExtractor);
    return this;
  }

  /** Calls the handler for each record of a topic, with the state of the record's key. */
  on<K, V, S extends States<K>>(
    topic: InputTopic<K, V>,
    state: S,
    handler: StreamHandler<ConsumerRecord<K, V>, S>,
  ): this {
    checkArgument("topic", topic, TOPIC);
    checkArgument("state", state, STATES);
    checkArgument("handler", handler, FUNCTION);
    const call = (record: unknown, step: OperatorStep): unknown =>
      handler(record as ConsumerRecord<K, V>, step.contextOf(state));
    const handle: InputHandler["handle"] = (step) => step.withRecord(call);
    this.#nodes.push({ handlers: [{ topic, handle }], operators: operatorsOf(state) });
    return this;
  }

  /** Calls the handler for each pair of records that have the same key and are close in time. */
  join<K, L, R, Type extends JoinType = "inner", S extends States<K> = NoStates>(
    name: string,
    options: JoinOptions<K, L, R, Type, S>,
    handler: StreamHandler<JoinEvent<K, L, R, Type>, S>,
  ): this {
    this.#nodes.push(new StreamJoin(name, options as never, handler as never));
    return this;
  }

  /** Calls the handler for each left record, with the value that the table had at its time. */
  joinAsOf<K, L, R, Type extends AsOfJoinType = "inner", S extends States<K> = NoStates>(
    name: string,
    options: AsOfJoinOptions<K, L, R, Type, S>,
    handler: StreamHandler<JoinEvent<K, L, R, Type>, S>,
  ): this {
    this.#nodes.push(new AsOfJoin(name, options as never, handler as never));
    return this;
  }

  /** Calls the handler when either table changes the result of a key. */
  joinTables<K, L, R, Type extends JoinType = "inner", S extends States<K> = NoStates>(
    options: TableJoinOptions<K, L, R, Type, S>,
    handler: StreamHandler<TableJoinEvent<K, L, R, Type>, S>,
  ): this {
    this.#nodes.push(tableJoin(options, handler as never));
    return this;
  }
}
