// Mirror decisions that visit all quotas or topics run in steps.

import { ZERO_UUID } from "@odradek/base";
import type { Steps } from "@odradek/base/steps";
import type { ClusterImage } from "@odradek/metadata";
import { plantedRecord, stateSample } from "@odradek/metadata/testing/extension_samples";
import { imageOf, topicRecords } from "@odradek/metadata/testing/image_of";
import type { MirrorUpdate } from "@odradek/protocol/messages/odradek/mirrors";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { circumstances } from "../../testing/circumstances.ts";
import { decideAlterMirror, decideUpdateMirror } from "./links.ts";
import type { Records } from "./records.ts";

const test = suite("large mirror decisions");

const COUNT = 1000;
const NAMES = Array.from({ length: COUNT }, (_, i) => `n${i}`);
const LINK = stateSample("link");
const LINKED = imageOf([plantedRecord(LINK, LINK.text)]);

/** Fails unless the decision has a step for every 200 items. */
function sliced(steps: Steps<Records>): Records {
  for (let count = 0; ; count++) {
    const step = steps.next();
    if (step.done !== true) continue;
    assert.ok(count >= COUNT / 200, `${count} steps`);
    return step.value;
  }
}

function update(image: ClusterImage, fields: Partial<MirrorUpdate>): Records {
  const empty = { topic: null, halt: null, producer: null, acls: null, quotas: null };
  const request = { ...empty, link: "dr", sourceClusterId: "s", revokesOnly: false, ...fields };
  return sliced(decideUpdateMirror(image, request, circumstances()));
}

test("a request that replaces all ACLs is rejected, and not ignored", () => {
  assert.throws(() => update(LINKED, { acls: [] }), /a rolling upgrade starts from 0.5.0/);
});

test("quotas are copied in steps", () => {
  const quotas = NAMES.map((entityName) => {
    return { entity: [{ entityType: "user", entityName }], key: "producer_byte_rate", value: 1 };
  });
  assert.is(update(LINKED, { quotas }).length, 2 * COUNT);
});

test("resuming and deleting a link visit the topics in steps", () => {
  const topics = NAMES.flatMap((name, i) => topicRecords(name, i + 1, []));
  const image = imageOf(topics, LINKED);
  const empty = { settings: null, source: null, leaderEpochs: [], endOffsetSum: -1, defaults: [] };
  const alter = (action: string): Records => {
    const request = { ...empty, link: "dr", topicId: ZERO_UUID, action };
    return sliced(decideAlterMirror(image, request, circumstances()));
  };
  assert.equal([alter("resume").length, alter("delete").length], [0, 1]);
});

test.run();
