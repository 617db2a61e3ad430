// GetTelemetrySubscriptions and PushTelemetry (KIP-714). Neither needs an ACL. Clients are told to
// push cumulative values without compression, so the last push of each is all the state.

import { METADATA_TOPIC_ID, randomUuid, type Uuid, ZERO_UUID } from "@odradek/base";
import { type Endpoint, endpoint, type RequestContext } from "@odradek/network";
import { errors } from "@odradek/protocol/errors";
import { GetTelemetrySubscriptions } from "@odradek/protocol/messages/get_telemetry_subscriptions";
import { PushTelemetry } from "@odradek/protocol/messages/push_telemetry";
import { Refusal } from "@odradek/protocol/refusal";
import type { PushSender } from "../features/telemetry/receiver.ts";
import {
  isLibrdkafka,
  MetricsSubscriptions,
  type RequestedMetrics,
} from "../features/telemetry/subscriptions.ts";
import type { Services } from "./services.ts";

type TelemetryServices = Pick<
  Services,
  "image" | "config" | "clock" | "random" | "logger" | "receiveMetrics"
>;
type RequestedOf = (instanceId: Uuid, context: RequestContext) => RequestedMetrics;

/** Client ids and software names are truncated to this length. */
const NAME_LENGTH_MAX = 256;
/** The pushes of one reactor that may wait for the main thread. */
const PENDING_BYTES_MAX = 2 << 20;
const NO_SUBSCRIPTION = {
  clientInstanceId: ZERO_UUID,
  subscriptionId: 0,
  acceptedCompressionTypes: [],
  pushIntervalMs: 0,
  telemetryMaxBytes: 0,
  deltaTemporality: false,
  requestedMetrics: [],
};

export function telemetryEndpoints(services: TelemetryServices): Endpoint[] {
  if (services.config.value("odradek.client.metrics.max.bytes") === 0) return [];
  const subscriptions = new MetricsSubscriptions((message) => services.logger.warn(message));
  const requestedOf: RequestedOf = (instanceId, { clientId, connection }) =>
    subscriptions.of(services.image().configs, {
      client_instance_id: instanceId,
      client_id: clientId?.slice(0, NAME_LENGTH_MAX),
      client_software_name: connection.software?.name.slice(0, NAME_LENGTH_MAX),
      client_software_version: connection.software?.version.slice(0, NAME_LENGTH_MAX),
      client_source_address: connection.clientAddress,
      client_source_port: connection.clientPort?.toString(),
    });
  return [subscriptionsEndpoint(services, requestedOf), pushEndpoint(services, requestedOf)];
}

function subscriptionsEndpoint(services: TelemetryServices, requestedOf: RequestedOf): Endpoint {
  return endpoint(GetTelemetrySubscriptions, {
    handle({ clientInstanceId: given }, context) {
      const clientInstanceId = given === ZERO_UUID ? randomUuid(services.random) : given;
      const { id, intervalMs, prefixes } = requestedOf(clientInstanceId, context);
      // librdkafka prints each new id on standard error. It needs one only to push.
      const needsId = prefixes.length > 0 || !isLibrdkafka(context.connection.software);
      return {
        ...NO_SUBSCRIPTION,
        errorCode: errors.NONE.code,
        clientInstanceId: needsId ? clientInstanceId : given,
        subscriptionId: id,
        pushIntervalMs: intervalMs,
        telemetryMaxBytes: services.config.value("telemetry.max.bytes"),
        requestedMetrics: services.receiveMetrics === undefined ? [] : prefixes,
      };
    },
    refuse: (_, { code: errorCode }) => ({ ...NO_SUBSCRIPTION, errorCode }),
  });
}

function pushEndpoint(services: TelemetryServices, requestedOf: RequestedOf): Endpoint {
  const { clock, receiveMetrics } = services;
  /** By connection, since a client can invent instance ids. */
  const lastPushes = new WeakMap<object, { atMs: number; terminating: boolean }>();
  let pendingBytes = 0;
  return endpoint(PushTelemetry, {
    readsInPlace: true,
    async handle(request, context) {
      const { clientInstanceId: instanceId, terminating } = request;
      const metrics = request.metrics ?? new Uint8Array(0);
      const { length } = metrics;
      if ([ZERO_UUID, METADATA_TOPIC_ID].includes(instanceId)) throw new Refusal("INVALID_REQUEST");
      const { id, intervalMs, prefixes } = requestedOf(instanceId, context);
      if (request.subscriptionId !== id) throw new Refusal("UNKNOWN_SUBSCRIPTION_ID");
      if (request.compressionType !== 0) throw new Refusal("UNSUPPORTED_COMPRESSION_TYPE");
      if (length > services.config.value("telemetry.max.bytes")) {
        throw new Refusal("TELEMETRY_TOO_LARGE");
      }
      const [last, atMs] = [lastPushes.get(context.connection), clock.monotonic()];
      // With jitter, a client pushes as early as half an interval after a new subscription.
      const isEarly = last !== undefined && atMs - last.atMs < intervalMs / 2;
      if ((isEarly && (last.terminating || !terminating)) || pendingBytes >= PENDING_BYTES_MAX) {
        throw new Refusal("THROTTLING_QUOTA_EXCEEDED");
      }
      lastPushes.set(context.connection, { atMs, terminating });
      if (receiveMetrics === undefined || prefixes.length === 0) return { errorCode: 0 };
      const sender = senderOf(context, { instanceId, intervalMs });
      const payload = new Uint8Array(metrics).buffer;
      pendingBytes += length;
      const push = { sender, prefixes, isTerminating: terminating, payload };
      const error = await receiveMetrics(push).finally(() => (pendingBytes -= length));
      return { errorCode: errors[error].code };
    },
    refuse: (_, { code: errorCode }) => ({ errorCode }),
  });
}

function senderOf(
  { clientId, connection: { principal, clientAddress, software } }: RequestContext,
  instance: Pick<PushSender, "instanceId" | "intervalMs">,
): PushSender {
  return {
    ...instance,
    clientId: clientId?.slice(0, NAME_LENGTH_MAX) ?? "",
    principal: `${principal.type}:${principal.name}`,
    host: clientAddress,
    software: software ? `${software.name} ${software.version}`.slice(0, NAME_LENGTH_MAX) : "",
  };
}
