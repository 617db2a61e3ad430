// Builds the response from the outcomes of a request's records. Unlike REST Proxy, it has status
// 200 only if all of them are written, because most senders of webhooks look at nothing else.

import { reason } from "@odradek/base";
import { BrokerRefused, type Delivery } from "@odradek/client";
import { type HttpResponse, jsonResponse } from "@odradek/http";
import { ProduceError, RESPONSE_HEADERS } from "./errors.ts";
import type { SchemaIds } from "./records.ts";

/** The `error_code` of a record. */
const NOT_RETRIABLE = 1;
const RETRIABLE = 2;

export function responseOf(
  outcomes: readonly PromiseSettledResult<Delivery>[],
  schemaIds: SchemaIds,
): HttpResponse {
  const errors = new Map<unknown, ProduceError>();
  const offsets = outcomes.map((outcome) => {
    if (outcome.status === "fulfilled") {
      const { partition, offset } = outcome.value;
      return { partition, offset, error_code: null, error: null };
    }
    const { status, message } = errors.getOrInsertComputed(outcome.reason, errorOf);
    const code = status === 503 ? RETRIABLE : NOT_RETRIABLE;
    return { partition: null, offset: null, error_code: code, error: message };
  });
  const body = { offsets, key_schema_id: schemaIds.key, value_schema_id: schemaIds.value };
  const [first] = errors.values();
  if (first === undefined) return jsonResponse(body, { headers: RESPONSE_HEADERS });
  const failed = offsets.filter(({ offset }) => offset === null).length;
  const message = `${failed} of ${offsets.length} records are not confirmed: ${first.message}`;
  const head = { status: first.status, headers: { ...RESPONSE_HEADERS, ...first.headers } };
  return jsonResponse({ error_code: first.code, message, ...body }, head);
}

function errorOf(error: unknown): ProduceError {
  const message = reason(error);
  if (!(error instanceof BrokerRefused) || error.isRetriable) {
    return new ProduceError("UNAVAILABLE", message);
  }
  switch (error.error) {
    case "TOPIC_AUTHORIZATION_FAILED":
    case "CLUSTER_AUTHORIZATION_FAILED":
      return new ProduceError(
        "FORBIDDEN",
        `${message} (an ACL that names hosts must also allow the address of this node)`,
      );
    case "MESSAGE_TOO_LARGE":
    case "RECORD_LIST_TOO_LARGE":
      return new ProduceError("TOO_LARGE", message);
    case "INVALID_RECORD":
    case "INVALID_TOPIC_EXCEPTION":
    case "POLICY_VIOLATION":
      return new ProduceError("INVALID_RECORD", message);
    default:
      return new ProduceError("KAFKA_ERROR", message);
  }
}
