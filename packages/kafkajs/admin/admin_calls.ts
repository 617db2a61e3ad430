// How the calls of an admin client reach the cluster, and when they are repeated.

import type { Cluster, Target } from "@odradek/client/internal";
import { afterRetries } from "../connection/retrying.ts";
import type { KafkaSession } from "../connection/session.ts";
import { KafkaJSConnectionError, type KafkaJSError } from "../errors/errors.ts";
import { isForeign, kafkajsErrorOf } from "../errors/kafkajs_error_of.ts";
import type { Admin } from "../types/admin/admin.ts";
import type { Logger } from "../types/logging.ts";

/** The functions of an admin client that ask the cluster. */
export type AdminCallName = Exclude<
  keyof Admin,
  "connect" | "disconnect" | "events" | "logger" | "on"
>;

/** What programs give to such a function. */
export type AdminOptions<Name extends AdminCallName> = Parameters<Admin[Name]>[0];

export class AdminCalls {
  readonly session: KafkaSession;
  readonly logger: Logger;

  constructor(session: KafkaSession) {
    this.session = session;
    this.logger = session.logger.namespace("Admin");
  }

  /**
   * Settles as `ask` does, which is called again while its error passes by `mayPass`. `name` is for
   * the log, such as "create topics". Connects first: programs need not. Throws errors of kafkajs.
   */
  async call<T>(
    name: string,
    ask: (cluster: Cluster) => Promise<T>,
    mayPass: (error: KafkaJSError) => boolean = hasMoved,
  ): Promise<T> {
    const { session, logger } = this;
    await session.connect();
    const { cluster } = session;
    const outcome = await session.retrying(async (retryCount, retryTime) => {
      try {
        return { value: await ask(cluster) };
      } catch (thrown) {
        if (isForeign(thrown)) return { error: thrown };
        const error = kafkajsErrorOf(thrown);
        if (!mayPass(error)) return { error };
        logger.warn(`Could not ${name}`, { error: error.message, retryCount, retryTime });
        cluster.invalidate();
        throw error;
      }
    });
    if ("error" in outcome) throw outcome.error;
    return outcome.value;
  }

  /** The same for functions of the client that repeat by themselves what may still succeed. */
  async callPatient<T>(ask: (cluster: Cluster) => Promise<T>): Promise<T> {
    const { session } = this;
    await session.connect();
    try {
      return await ask(session.cluster);
    } catch (thrown) {
      throw afterRetries(thrown, session.retry);
    }
  }
}

/** Whether another broker is the one to ask. A change that timed out may have been made. */
export function hasMoved(error: KafkaJSError): boolean {
  return typeOf(error) === "NOT_CONTROLLER" || error instanceof KafkaJSConnectionError;
}

/** Whether a call that changes nothing may succeed later. Topics do not appear by themselves. */
export function isPassing(error: KafkaJSError): boolean {
  return error.retriable && typeOf(error) !== "UNKNOWN_TOPIC_OR_PARTITION";
}

/** Kafka's name of what a broker has answered, as kafkajs spells it; undefined: it is no answer. */
export function typeOf(error: KafkaJSError): string | undefined {
  return "type" in error ? String(error.type) : undefined;
}

/**
 * Found anew for each call, as kafkajs does: brokers before Kafka 3.3 do not forward requests to
 * their controller, and later ones may need the time to hear of the last change.
 */
export async function controllerOf(cluster: Cluster): Promise<Target> {
  cluster.invalidate();
  await cluster.refresh();
  const { controllerId: node, nodes } = cluster.view;
  return nodes.has(node) ? { node } : "any";
}

/** How long a broker may take for a change, unless the program says otherwise. */
export const CHANGE_TIMEOUT_MS = 5000;
