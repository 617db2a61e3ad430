// Pushes metrics as a client with KIP-714 does.

import { BinaryWriter, WireType } from "@bufbuild/protobuf/wire";
import { type Uuid, ZERO_UUID } from "@odradek/base";
import { connect } from "@odradek/client";
import { errorName } from "@odradek/protocol/errors";
import { GetTelemetrySubscriptions } from "@odradek/protocol/messages/get_telemetry_subscriptions";
import { PushTelemetry } from "@odradek/protocol/messages/push_telemetry";
import { until } from "./wait.ts";

export interface TestMetric {
  readonly name: string;
  readonly value: number;
  readonly labels?: Readonly<Record<string, string>>;
  readonly isCounter?: boolean;
}

type TestPush = Parameters<typeof connect>[1] & { readonly metrics: readonly TestMetric[] };

/** Waits for a matching subscription, pushes once as a new instance, and returns its id. */
export async function pushMetrics(
  address: string,
  { metrics, ...options }: TestPush,
): Promise<Uuid> {
  await using cluster = connect(address, options);
  const link = await cluster.link("any");
  const { clientInstanceId, subscriptionId } = await until("a subscription", async () => {
    const found = await link.ask(GetTelemetrySubscriptions, { clientInstanceId: ZERO_UUID });
    return found.requestedMetrics.length > 0 && found;
  });
  const push = { clientInstanceId, subscriptionId, terminating: false, compressionType: 0 };
  const { errorCode } = await link.ask(PushTelemetry, { ...push, metrics: encodeMetrics(metrics) });
  if (errorCode !== 0) throw new Error(`The push failed with ${errorName(errorCode)}`);
  return clientInstanceId;
}

/** OTLP `MetricsData`. */
export function encodeMetrics(metrics: readonly TestMetric[]): Uint8Array {
  const writer = new BinaryWriter();
  const field = (number: number): BinaryWriter => writer.tag(number, WireType.LengthDelimited);
  field(1).fork();
  field(2).fork();
  for (const { name, value, labels = {}, isCounter } of metrics) {
    field(2).fork();
    field(1).string(name);
    field(isCounter ? 7 : 5).fork();
    if (isCounter) writer.tag(2, WireType.Varint).int32(2).tag(3, WireType.Varint).bool(true);
    field(1).fork().tag(4, WireType.Bit64).double(value);
    for (const [key, text] of Object.entries(labels)) {
      field(7).fork();
      field(1).string(key);
      field(2).fork();
      field(1).string(text).join().join();
    }
    writer.join().join().join();
  }
  return writer.join().join().finish();
}
