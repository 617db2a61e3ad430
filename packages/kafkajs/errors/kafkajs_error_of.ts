// Translates what the client throws into the errors of kafkajs.

import { addressText, Fault, Unreached } from "@odradek/base";
import { BrokerRefused, ClusterClosed } from "@odradek/client/internal";
import { ConnectionEnded } from "@odradek/network/outgoing/peer_faults";
import {
  KafkaJSConnectionClosedError,
  KafkaJSConnectionError,
  KafkaJSError,
  KafkaJSNonRetriableError,
  KafkaJSRequestTimeoutError,
  KafkaJSSASLAuthenticationError,
} from "./errors.ts";
import { LateRequest } from "./late_request.ts";
import { protocolError } from "./protocol_errors.ts";

/** Whether it comes from the program, not from the client. */
export function isForeign(error: unknown): boolean {
  const isOurs =
    error instanceof KafkaJSError || error instanceof BrokerRefused || error instanceof Fault;
  return !isOurs;
}

/**
 * An error of kafkajs is returned as it is. Others become one, which has a cause only if they come
 * from the program: programs go from cause to cause, and look whether the first was retriable.
 */
export function kafkajsErrorOf(error: unknown): KafkaJSError {
  if (error instanceof KafkaJSError) return error;
  if (error instanceof BrokerRefused) {
    const isLogin = error.error === "SASL_AUTHENTICATION_FAILED";
    return isLogin ? new KafkaJSSASLAuthenticationError(error.message) : protocolError(error.code);
  }
  // The program has disconnected the client: no other try can succeed.
  if (error instanceof ClusterClosed) return new KafkaJSNonRetriableError(error, { cause: error });
  if (error instanceof Fault && error.kind === "network") return networkError(error, error);
  if (error instanceof Fault) return new KafkaJSNonRetriableError(error.message);
  return new KafkaJSError(error as Error, { cause: error });
}

/** `root`: the error, or what it was caused by. */
function networkError(error: Fault, root: unknown): KafkaJSError {
  if (root instanceof KafkaJSError) return root;
  if (root instanceof LateRequest) {
    const { apiName, apiKey, apiVersion } = root.details;
    const request = `${apiName}(key: ${apiKey}, version: ${apiVersion})`;
    return new KafkaJSRequestTimeoutError(`Request ${request} timed out`, root.details);
  }
  if (root instanceof ConnectionEnded) {
    return new KafkaJSConnectionClosedError("Closed connection", root.address);
  }
  if (root instanceof Unreached) return unreached(root);
  const next = root instanceof Error ? root.cause : undefined;
  if (next !== undefined) return networkError(error, next);
  return new KafkaJSConnectionError(error.message);
}

function unreached(error: Unreached): KafkaJSConnectionError {
  const system = error.cause as NodeJS.ErrnoException | undefined;
  const what = `Connection error: ${system?.message ?? error.message}`;
  return new KafkaJSConnectionError(error.why === "no answer" ? "Connection timeout" : what, {
    broker: addressText(error.address),
    code: system?.code,
  });
}
