// Tests schema validation of batches that no client library would send, and its failures.

import { systemClock, type Uuid } from "@odradek/base";
import { CONFIG_RESOURCE, configKey, EMPTY_IMAGE } from "@odradek/metadata";
import { readNodeConfig } from "@odradek/metadata/configs/mod";
import { allowAll, type ConnectionFacts } from "@odradek/network";
import { Produce } from "@odradek/protocol/messages/produce";
import { type BatchOptions, buildBatch, type RecordDraft } from "@odradek/protocol/records/builder";
import { RecordCursor } from "@odradek/protocol/records/record";
import { test } from "uvu";
import * as assert from "uvu/assert";
import type { Refused } from "../../calls/refused.ts";
import type { AppendCall, PartitionService } from "../../partitions/service.ts";
import { produceEndpoint } from "../../requests/produce.ts";
import { clusterImage } from "../../testing/images.ts";
import { answerOf } from "../../testing/requests.ts";
import type { ProducedPart } from "./retry_order.ts";
import { SchemaValidation } from "./schema_validation.ts";

const topicId = "AAAAAAAAQACAAAAAAAAAAQ" as Uuid;
const ID_1 = Uint8Array.of(0, 0, 0, 0, 1);

function validator() {
  const overrides = ["odradek.schema.registry.listener=:8081"];
  const { config } = readNodeConfig({ environment: {}, overrides }).node;
  const settings = new Map([["confluent.value.schema.validation", "true"]]);
  const image = {
    ...EMPTY_IMAGE,
    topics: EMPTY_IMAGE.topics.with(topicId, { id: topicId, name: "t", partitions: [] }),
    configs: EMPTY_IMAGE.configs.with(configKey(CONFIG_RESOURCE.topic, "t"), settings),
  };
  const validation = new SchemaValidation({
    config: () => config,
    image: () => image,
    clock: systemClock,
  });
  const connection = {} as ConnectionFacts;
  return {
    validation,
    confirmAll: () => validation.attach(async (claims) => claims.map(() => null)),
    async produce(record: RecordDraft, options?: BatchOptions): Promise<string> {
      const call = { topicId, partition: 0, acks: -1, batch: buildBatch([record], options) };
      const part: ProducedPart = { call, outcome: undefined };
      const outcome = (): string => (part.outcome as Refused | undefined)?.refused ?? "appended";
      return await validation.check(connection, [part], outcome);
    },
  };
}

test("a batch does not overtake an earlier one that the registry could not confirm", async () => {
  const { produce, confirmAll } = validator();
  const at = (baseSequence: number) => ({ producerId: 7, producerEpoch: 0, baseSequence });
  const pipelined = [produce({ value: ID_1 }, at(0)), produce({ value: null }, at(1))];
  assert.equal(await Promise.all(pipelined), ["REQUEST_TIMED_OUT", "REQUEST_TIMED_OUT"]);
  confirmAll();
  assert.is(await produce({ value: ID_1 }, at(2)), "REQUEST_TIMED_OUT");
  for (const sequence of [0, 1, 2])
    assert.is(await produce({ value: ID_1 }, at(sequence)), "appended");
});

test("only the headers with schema ids are decoded, and no oversized batch is read", async () => {
  const { produce, confirmAll } = validator();
  confirmAll();
  const others = Array.from({ length: 1000 }, () => ({ key: "__value_schema_xx", value: null }));
  const id = (value: Uint8Array) => ({ key: "__value_schema_id", value });
  const headers = [id(Uint8Array.of(9)), id(ID_1), ...others];
  const { headers: decodeAll } = RecordCursor.prototype;
  RecordCursor.prototype.headers = () => assert.unreachable("all headers were decoded") as never;
  try {
    assert.is(await produce({ value: Uint8Array.of(9), headers }), "appended");
  } finally {
    RecordCursor.prototype.headers = decodeAll;
  }
  assert.is(await produce({ value: Uint8Array.of(9), headers: others }), "INVALID_RECORD");
  assert.is(await produce({ value: new Uint8Array(2_000_000).fill(9) }), "MESSAGE_TOO_LARGE");
});

test("a validated request releases its memory at the append, not at the response", async () => {
  const { validation: schemas, confirmAll } = validator();
  confirmAll();
  const appended: AppendCall[] = [];
  const append = (calls: AppendCall[]) => (appended.push(...calls), new Promise(() => undefined));
  const partitions = { append } as unknown as PartitionService;
  const image = clusterImage({ topics: [{ name: "t", id: topicId, partitions: [{}] }] });
  const endpoint = produceEndpoint({ image: () => image, hooks: allowAll, partitions, schemas });
  const partitionData = [{ index: 0, records: buildBatch([{ value: ID_1 }]) }];
  const body = { acks: -1, timeoutMs: 100, topicData: [{ name: "t", partitionData }] };
  const releases: number[] = [];
  const released = (): void => void releases.push(appended.length);
  // The first request waits for the registry with a copy, and the second finds its id confirmed.
  for (let i = 0; i < 2; i++) {
    void answerOf(Produce, endpoint, { version: 12, body, released });
    await new Promise(setImmediate);
  }
  assert.equal(releases, [1, 2]);
  assert.is(appended[0]?.batch.length, 0, "the copy is freed");
});

test.run();
