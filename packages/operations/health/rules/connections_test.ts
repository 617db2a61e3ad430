// What doctor makes of visits that one machine alone cannot show.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { bootstrapFindings, nodeFindings, topicFindings } from "./connections.ts";
import type { KnownNode, Visit } from "../../doctor/visit.ts";

const test = suite("doctor findings");

const address = { host: "kafka.example", port: 9092 };
const reached: Visit = {
  address,
  deadEnd: undefined,
  why: "",
  told: { clusterId: "A", nodes: [] },
  isMeant: true,
};

function found(node: Partial<KnownNode>, visit: Partial<Visit>) {
  const known = { id: 1, ...address, isFenced: false, ...node };
  const [finding] = nodeFindings(
    [
      {
        node: known,
        visit: { ...reached, address: known, ...visit },
      },
    ],
    reached,
  );
  return finding;
}

const dead = { deadEnd: "refused", told: undefined } as const;

const CASES: readonly (readonly [string, Partial<KnownNode>, Partial<Visit>, RegExp])[] = [
  ["localhost is advertised to others", { host: "localhost" }, dead, /^localhost refers to the cl/],
  ["another node is behind a port", {}, { isMeant: false }, /its own address, and publish its own/],
  ["another cluster is", {}, { told: { clusterId: "B", nodes: [] } }, /^use addresses of a single/],
  ["a fenced one answers", { isFenced: true }, {}, /^check that node 1 can reach the controllers/],
  ["a node hangs", {}, { deadEnd: "silent", told: undefined }, /^check whether the node is hung/],
  ["another host is silent", { host: "other" }, dead, /the correct host if other is wrong$/],
];

for (const [what, node, visit, remedy] of CASES) {
  test(`nodeFindings know a remedy where ${what}`, () => {
    assert.match(found(node, visit)?.remedy ?? "", remedy);
  });
}

test("bootstrapFindings name what takes connections and is no broker", () => {
  const visit: Visit = { ...reached, deadEnd: "no broker", why: "closed", told: undefined };
  const [finding] = bootstrapFindings([visit]);
  assert.match(finding?.message ?? "", /^the port accepts connections but does not respond as a/);
});

test("topicFindings say which topic cannot be made, and what to set", () => {
  const why = "only 1 broker(s) are registered";
  const few = { error: "INVALID_REPLICATION_FACTOR", why } as const;
  const taken = { error: "INVALID_TOPIC_EXCEPTION", why: "it collides with a.b" } as const;
  const wanted = { offsets: undefined, named: undefined, isThere: false, isAutomatic: true };
  const told = (some: object, name?: string) =>
    topicFindings({ ...wanted, ...some }, name).map(
      ({ subject, message, remedy }) => `${subject}: ${message} ${remedy}`,
    );
  assert.equal(told({}), []);
  const forbidden = { named: { error: "POLICY_VIOLATION", why: "the name is not allowed" } };
  assert.equal(told(forbidden), told({}));
  assert.match(told(forbidden, "t").join(), /not allowed create it with a name and settings/);
  const cases: readonly (readonly [string | undefined, RegExp])[] = [
    [told({ offsets: few })[0], /^groups: __consumer_offsets cannot be created: only 1 broker/],
    [told({ offsets: few })[0], /set offsets\.topic\.replication\.factor to the number of brokers/],
    [told({ shareState: few })[0], /^share groups: __share_group_state .* set share\.coordinator/],
    [told({ named: few })[0], /^new topics: .* set default\.replication\.factor to the number/],
    [told({ named: taken }, "a_b")[0], /^topic a_b: .*it collides.* choose another name/],
    [told({ isAutomatic: false }, "t")[0], /^topic t: the topic does not exist.* topics create/],
  ];
  assert.equal(told({ isAutomatic: false, isThere: true }, "t"), []);
  for (const [line = "", expected] of cases) assert.match(line, expected);
});

test.run();
