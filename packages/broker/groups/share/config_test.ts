// How the configuration of a share group is read and validated.

import { type ClusterImage, CONFIG_RESOURCE, configKey, EMPTY_IMAGE } from "@odradek/metadata";
import { checkGroupSettings, configOf } from "@odradek/metadata/configs/mod";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { shareGroupConfig } from "./config.ts";

const test = suite("share group config");

function imageWith(overrides: Record<string, string>): ClusterImage {
  const key = configKey(CONFIG_RESOURCE.group, "g");
  return {
    ...EMPTY_IMAGE,
    configs: EMPTY_IMAGE.configs.with(key, new Map(Object.entries(overrides))),
  };
}

test("a group without overrides has the broker's values, and the options are off", () => {
  const config = configOf({ "group.share.delivery.count.limit": "7" });
  assert.equal(shareGroupConfig(config, EMPTY_IMAGE, "g"), {
    lockDurationMs: 30_000,
    deliveryCountLimit: 7,
    maxRecordLocks: 2000,
    offsetReset: { strategy: "latest" },
    isReadCommitted: false,
    isRenewEnabled: true,
    deadLetters: undefined,
    backoffMs: 0,
    backoffMaxMs: 60_000,
    isKeyOrdered: false,
  });
});

test("overrides apply to their group only, within the broker's limits", () => {
  const config = configOf({ "errors.deadletterqueue.auto.create.topics.enable": "true" });
  const image = imageWith({
    "share.record.lock.duration.ms": "1000",
    "share.delivery.count.limit": "3",
    "share.partition.max.record.locks": "9000",
    "share.auto.offset.reset": "by_duration:P1DT2H3M4.5S",
    "share.isolation.level": "read_committed",
    "share.renew.acknowledge.enable": " FALSE",
    "errors.deadletterqueue.topic.name": "dlq.g",
    "errors.deadletterqueue.copy.record.enable": "true",
    "odradek.share.delivery.backoff.ms": "90000",
    "odradek.share.key.order.enable": "true",
  });
  assert.equal(shareGroupConfig(config, image, "g"), {
    lockDurationMs: 15_000,
    deliveryCountLimit: 3,
    maxRecordLocks: 4000,
    offsetReset: { strategy: "by_duration", durationMs: 93_784_500 },
    isReadCommitted: true,
    isRenewEnabled: false,
    deadLetters: { topic: "dlq.g", copiesRecord: true, requiredPrefix: "dlq.", createsTopic: true },
    backoffMs: 90_000,
    backoffMaxMs: 90_000,
    isKeyOrdered: true,
  });
  assert.is(shareGroupConfig(config, image, "g"), shareGroupConfig(config, image, "g"));
  assert.is(shareGroupConfig(config, image, "other").deliveryCountLimit, 5);
});

test("bad values, unknown keys and an internal dead-letter topic are INVALID_CONFIG", () => {
  const invalid: [string, string][] = [
    ["share.record.lock.duration.ms", "14999"],
    ["share.delivery.count.limit", "11"],
    ["share.partition.max.record.locks", "4001"],
    ["share.session.timeout.ms", "60001"],
    ["share.heartbeat.interval.ms", "4999"],
    ["share.assignment.interval.ms", "15001"],
    ["share.auto.offset.reset", "none"],
    ["share.isolation.level", "serializable"],
    ["share.unknown", "1"],
    ["errors.deadletterqueue.topic.name", "__dlq"],
    ["odradek.share.delivery.backoff.ms", "-1"],
  ];
  for (const entry of invalid) {
    assert.throws(
      () => checkGroupSettings(new Map([entry]), configOf({})),
      (error: { error?: string }) => error.error === "INVALID_CONFIG",
      entry.join("="),
    );
  }
});

test.run();
