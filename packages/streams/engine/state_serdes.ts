// Gives handlers synchronous state, although a serde may have to wait for its schema registry. If
// one returns a promise, the step is suspended: it is undone, and repeated with the result.

import { Fault, reason } from "@odradek/base";
import type { Content, Serde, SerdeContext } from "@odradek/client";
import { asRejected, isPromise, isRejected, textParserOf } from "@odradek/client/internal";
import { type Binary, isAscii, toBinary, toBytes } from "../storage/row.ts";
import type { ExecutionPlan } from "./plan.ts";
import type { StateCodec } from "./state.ts";

const NO_HEADERS: SerdeContext["headers"] = [];

export function valueContext(plan: ExecutionPlan, codec: StateCodec<unknown>): SerdeContext {
  const { origin, headers = NO_HEADERS } = codec;
  const topic = "clock" in origin ? plan.changelogOf(origin) : plan.nameOf(origin);
  return { topic, isKey: false, headers };
}

/** A serde cannot read what is stored. That is a mistake in the deployment, not in a record. */
export class UnreadableValue extends Fault {}

/** The conversions of one step. */
export class StateSerdes {
  /** Set while the step is suspended. */
  suspension: Promise<unknown> | undefined;
  /** The awaited results of `decode`, by `idOf`. */
  #decoded: Map<string, unknown> | undefined;
  #refreshes: Promise<unknown>[] | undefined;
  /** The topics for which `encode` has been awaited. */
  #prepared: Set<string> | undefined;

  decode<T>(serde: Serde<T, never>, stored: Binary, context: SerdeContext): T {
    let value: T | Promise<T>;
    try {
      const parse = textParserOf(serde.decode);
      value = parse && isAscii(stored) ? parse(stored) : serde.decode(toBytes(stored), context);
    } catch (error) {
      throw unreadable(context, error);
    }
    if (!isPromise(value)) return value;
    const id = idOf(context, stored);
    const decoded = (this.#decoded ??= new Map());
    // The handler may mutate the result, so a repetition needs a new one.
    const refreshing = value.then(
      (later) => decoded.set(id, later),
      (error) => Promise.reject(unreadable(context, error)),
    );
    if (!decoded.has(id)) return this.#suspend(refreshing, context);
    (this.#refreshes ??= []).push(refreshing.catch(() => decoded.delete(id)));
    return decoded.get(id) as T;
  }

  encode<T>(serde: Serde<T, never>, value: T, context: SerdeContext): Binary {
    let content: Content | Promise<Content>;
    try {
      content = serde.encode(value as never, context);
    } catch (error) {
      throw failure(context, error);
    }
    if (typeof content === "string" || ArrayBuffer.isView(content)) return toBinary(content);
    if (!isPromise(content)) throw failure(context, "the serde must return a string or bytes");
    const prepared = (this.#prepared ??= new Set());
    const encoding = content.then(() => {
      if (prepared.has(context.topic)) throw new Error("encode() must become synchronous");
      prepared.add(context.topic);
    });
    return this.#suspend(encoding, context);
  }

  #suspend(waiting: Promise<unknown>, context: SerdeContext): never {
    this.suspension = Promise.all([waiting, ...(this.#refreshes?.splice(0) ?? [])]).catch(
      (error) => {
        throw error instanceof UnreadableValue ? error : failure(context, error);
      },
    );
    // The step awaits it only after its handler has returned.
    this.suspension.catch(() => undefined);
    throw new Error("A serde is not ready. The handler will be called again");
  }
}

function idOf({ topic, isKey }: SerdeContext, stored: Binary): string {
  return `${topic} ${isKey} ${stored}`;
}

/** The dispatcher finds a RetriableSerdeError as the cause of a Fault. */
function failure({ topic, isKey }: SerdeContext, cause: unknown): Error {
  const what = `Cannot convert a stored ${isKey ? "key" : "value"} of ${topic}`;
  const fault = new Fault("configuration", `${what}: ${reason(cause)}`, { cause });
  return isRejected(cause) ? asRejected(fault) : fault;
}

function unreadable(context: SerdeContext, cause: unknown): Fault {
  const remedy = "If its type has changed, wrap the serde in migrating()";
  const message = `${failure(context, cause).message}. ${remedy}`;
  return new UnreadableValue("configuration", message, { cause });
}
