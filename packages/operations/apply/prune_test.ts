// What --prune keeps, and how it groups its requests.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { differenceOf } from "./difference.ts";
import { exportNative } from "./export_native.ts";
import { parseManifest } from "./files/manifest.ts";
import { spareSkippedFile } from "./files/skipped.ts";
import type { ClusterState, ResourceState } from "./state.ts";

const test = suite("apply --prune");

function stateOf(type: ResourceState["type"], name: string, config = {}): ClusterState {
  return {
    resources: [{ type, name, config: new Map(Object.entries<string>(config)) }],
    users: [],
    acls: undefined,
    quotas: [],
    deniedSections: [],
    internalTopics: new Set(),
    unavailableBrokers: [],
  };
}

function prune(text: string, state: ClusterState) {
  return differenceOf(parseManifest([{ path: "a.yaml", text }]), state, {
    prune: { prefix: "" },
    passwords: new Map(),
    changedPasswords: new Set(),
    rewritesSecrets: false,
  }).actions;
}

test("the topic in the status of a renamed KafkaTopic is kept", () => {
  const text = "{kind: KafkaTopic, metadata: {name: new}, status: {topicName: old}}";
  const actions = prune(text, stateOf("topic", "old"));
  assert.is(actions.map(({ change }) => `${change.action} ${change.name}`).join(), "create new");
});

test("a skipped template with a variable in a name may declare anything", async () => {
  for (const name of ["orders-$STAGE", "orders-{{ .Values.stage }}", "orders"]) {
    const manifest = parseManifest([]);
    const text = `kind: KafkaTopic\nmetadata:\n  name: ${name}`;
    await spareSkippedFile(manifest, () => Promise.resolve({ path: "a.yaml.tpl", text }));
    assert.is(manifest.unreadable.length, name === "orders" ? 0 : 1, name);
  }
});

test("one request sets a cleanup policy and removes the retention that it would activate", () => {
  const state = stateOf("topic", "a", { "cleanup.policy": "compact", "retention.ms": "1" });
  const [first] = prune("topics: [{name: a, config: {cleanup.policy: delete}}]", state);
  assert.equal(first?.requests.alterConfig, [
    { type: "topic", name: "a", set: { "cleanup.policy": "delete" }, unset: ["retention.ms"] },
  ]);
});

test("a quota that an export cannot express is not pruned", () => {
  const limits = new Map([["producer_byte_rate", 1]]);
  const quotas = ["<default>", "", "app"].map((name) => ({
    entity: { "client-id": name },
    limits,
  }));
  const actions = prune("quotas: []", { ...stateOf("broker", ""), quotas });
  assert.equal(
    actions.map(({ change }) => change.name),
    ["client-id=app"],
  );
});

test("an exemption from the guards is neither exported nor pruned", () => {
  const state = stateOf("broker", "", { "odradek.guards.exempt": "*" });
  const { documents, warnings } = exportNative(state, new Set(["brokers"]), []);
  assert.equal(documents, [{ brokers: [] }]);
  assert.match(warnings.join(), "disables guards");
  assert.equal(prune("brokers: []", state), []);
});

test.run();
