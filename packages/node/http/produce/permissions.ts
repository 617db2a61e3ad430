// Decides whether a request may produce to a topic.

import { METADATA_TOPIC, reason } from "@odradek/base";
import type { Cluster, SaslCredentials } from "@odradek/client";
import type { AppAccess, Caller } from "@odradek/http";
import { isInternalTopicName } from "@odradek/metadata/topic_names";
import { ANONYMOUS } from "@odradek/network";
import { ACL_OPERATIONS } from "@odradek/protocol/acls";
import { Metadata } from "@odradek/protocol/messages/metadata";
import { SCHEMAS_TOPIC } from "@odradek/protocol/messages/odradek/schema_log";
import { quoted } from "./body.ts";
import { ProduceError } from "./errors.ts";

export interface ProduceAttempt {
  readonly caller: Caller;
  readonly credentials: SaslCredentials | undefined;
  readonly topic: string;
}

const USE_SASL = "set odradek.schema.registry.security.listener to a listener with SASL";
const METADATA_TIMEOUT_MS = 10_000;

/** Throws ProduceError. */
export function checkPermission(access: AppAccess, attempt: ProduceAttempt): void {
  const { caller, credentials, topic } = attempt;
  const user = `${caller.principal.type}:${caller.principal.name}`;
  const forbidden = (message: string) => new ProduceError("FORBIDDEN", message);
  if (credentials === undefined && caller.principal !== ANONYMOUS) {
    const why = "because it cannot pass a client certificate on";
    throw forbidden(`The node cannot produce as ${user}, ${why}: ${USE_SASL}`);
  }
  // ACLs cannot decide this. Brokers on an internal plaintext listener are ANONYMOUS too, and the
  // firewall that protects that listener does not apply to a request that the node relays.
  if (credentials === undefined && access.isSecured) {
    const why = "This node has an authorizer or an authenticated listener";
    throw forbidden(`${why}, so producing over HTTP requires authentication: ${USE_SASL}`);
  }
  if (isInternalTopicName(topic) || topic === METADATA_TOPIC || topic === SCHEMAS_TOPIC) {
    throw forbidden(`Topic ${topic} is internal, and cannot be written over HTTP`);
  }
  // Brokers see this node's address, so only this check applies an ACL for the client's host.
  if (!access.authorize(caller, "Write", { type: "Topic", name: topic })) {
    throw forbidden(`${user} needs Write on topic ${quoted(topic)}`);
  }
}

/** Throws ProduceError unless the user's client may write from this node's address. */
export async function checkBrokerPermission(cluster: Cluster, topic: string): Promise<void> {
  const request = {
    topics: [{ name: topic }],
    allowAutoTopicCreation: false,
    includeTopicAuthorizedOperations: true,
  };
  const { topics } = await cluster
    .persist(() => cluster.ask("any", Metadata, request), { timeoutMs: METADATA_TIMEOUT_MS })
    .catch((error: unknown) => {
      throw new ProduceError("UNAVAILABLE", `${reason(error)}; nothing was written`);
    });
  // A broker reports no operations to a user without Describe.
  const operations = topics[0]?.topicAuthorizedOperations ?? 0;
  if ((operations & (1 << ACL_OPERATIONS.Write)) !== 0) return;
  const remedy = "an ACL that names hosts must also allow the address of this node";
  throw new ProduceError("FORBIDDEN", `The brokers deny Write on topic ${topic}: ${remedy}`);
}
