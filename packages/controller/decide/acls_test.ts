// What CreateAcls and DeleteAcls make of an image.

import { imageOf, uuidOf } from "@odradek/metadata/testing/image_of";
import { aclOf, aclRecords, type AclText, ANY_ACL } from "@odradek/metadata/testing/acls";
import { AclIndex } from "@odradek/metadata/access/acl_index";
import type { AclQuery } from "@odradek/metadata/access/acl_query";
import { errorName } from "@odradek/protocol/errors";
import { Refusal } from "@odradek/protocol/refusal";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { circumstances } from "../testing/circumstances.ts";
import { decideCreateAcls, decideDeleteAcls } from "../testing/decisions.ts";

const test = suite("decide ACLs");

const level = (featureLevel: number) =>
  ({ type: "FeatureLevelRecord", name: "metadata.version", featureLevel }) as const;

/** The request for an ACL, with what is wrong about it. */
function creationOf(text: AclText, wrong: object = {}) {
  const { id: _, patternType: resourcePatternType, ...rest } = aclOf(text);
  return { ...rest, resourcePatternType, ...wrong };
}

function create(creations: ReturnType<typeof creationOf>[], image = imageOf([level(33)])) {
  const command = { creations, index: new AclIndex() };
  const seed = 1 + image.acls.size;
  const { records, reply } = decideCreateAcls(image, command, circumstances({ seed }));
  const after = imageOf(records, image);
  return { after, errors: reply.map(({ errorCode }) => errorName(errorCode)), records, reply };
}

test("decideCreateAcls refuses what is no ACL, and creates the others", () => {
  const good = "Allow User:a Read Topic t";
  const table: [wrong: object, error: string][] = [
    [{}, "NONE"],
    [{ resourceName: "" }, "INVALID_REQUEST"],
    [{ resourceType: 4 }, "INVALID_REQUEST"],
    [{ resourceType: 99 }, "INVALID_REQUEST"],
    [{ resourcePatternType: 99 }, "INVALID_REQUEST"],
    [{ operation: 0 }, "INVALID_REQUEST"],
    [{ permissionType: 99 }, "INVALID_REQUEST"],
    [{ principal: "alice" }, "INVALID_REQUEST"],
    [{ principal: "" }, "INVALID_REQUEST"],
    [{ host: "" }, "INVALID_REQUEST"],
    [{ host: "10.0.0.0/99" }, "INVALID_REQUEST"],
    [{ host: "10.0.0.0/8" }, "NONE"],
    [{ host: "a.host.name" }, "NONE"],
  ];
  for (const [wrong, error] of table) {
    const { errors, after } = create([
      creationOf(good, wrong),
      creationOf("Deny User:b All Group g"),
    ]);
    const message = JSON.stringify(wrong);
    assert.equal(errors, [error, "NONE"], message);
    assert.is(after.acls.size, error === "NONE" ? 2 : 1, message);
  }
  const old = imageOf([level(30)]);
  const { errors, reply } = create([creationOf(good, { host: "10.0.0.0/8" })], old);
  assert.equal(errors, ["UNSUPPORTED_VERSION"]);
  assert.match(reply[0]?.errorMessage ?? "", "odradek features upgrade --metadata 4.4-IV1");
});

test("decideCreateAcls refuses the request for codes that only filters have", () => {
  const wrong = [
    { resourceType: 1 },
    { resourcePatternType: 1 },
    { resourcePatternType: 2 },
    { operation: 1 },
    { permissionType: 1 },
  ];
  const good = "Allow User:a Read Topic t";
  for (const one of wrong) {
    assert.throws(
      () => create([creationOf(good), creationOf(good, one)]),
      (error: unknown) => error instanceof Refusal && error.error === "UNKNOWN_SERVER_ERROR",
    );
  }
});

test("decideCreateAcls writes nothing for an ACL that exists", () => {
  const text = "Allow User:a Read Topic t";
  const again = create([creationOf(text), creationOf(text)]);
  assert.equal([again.errors, again.records.length], [["NONE", "NONE"], 1]);
  const later = create([creationOf(text)], again.after);
  assert.equal([later.errors, later.records], [["NONE"], []]);
  const other = create([creationOf(text, { host: "10.0.0.1" })], again.after);
  assert.is(other.after.acls.size, 2);
});

test("decideDeleteAcls removes what any of the filters matches, each once", () => {
  const image = imageOf(
    aclRecords(
      "Allow User:a Read Topic orders",
      "Allow User:a Read Topic ord*",
      "Deny User:b Read Topic *",
      "Allow User:a Read Group orders",
    ),
  );
  const table: [filters: Partial<AclQuery>[], found: number[][]][] = [
    [[{}], [[1, 2, 3, 4]]],
    [
      [{ resourceTypeFilter: 2 }, { principalFilter: "User:a" }],
      [
        [1, 2, 3],
        [1, 2, 4],
      ],
    ],
    [[{ patternTypeFilter: 2, resourceNameFilter: "orders" }], [[1, 2, 3, 4]]],
    [[{ patternTypeFilter: 2, resourceNameFilter: "order" }], [[2, 3]]],
    [[{ patternTypeFilter: 3, resourceNameFilter: "orders" }], [[1, 4]]],
    [[{ patternTypeFilter: 1, resourceNameFilter: "ord" }], [[2]]],
    [
      [{ permissionType: 2 }, { operation: 4 }, { hostFilter: "h" }],
      [[3], [], []],
    ],
  ];
  for (const [filters, found] of table) {
    const command = {
      filters: filters.map((one) => ({ ...ANY_ACL, ...one })),
      index: new AclIndex(),
    };
    const { records, reply } = decideDeleteAcls(image, command);
    const message = JSON.stringify(filters);
    assert.equal(
      reply.map(({ matchingAcls }) => matchingAcls.length),
      found.map((one) => one.length),
    );
    const removed = [...new Set(found.flat())].map(uuidOf).sort();
    assert.equal(records.map((one) => "id" in one && one.id).sort(), removed, message);
  }
});

test("decideDeleteAcls refuses a filter with an unknown code, and goes on", () => {
  const image = imageOf(aclRecords("Allow User:a Read Topic t"));
  const filters = [{ ...ANY_ACL, operation: 99 }, { ...ANY_ACL, resourceTypeFilter: 0 }, ANY_ACL];
  const { records, reply } = decideDeleteAcls(image, { filters, index: new AclIndex() });
  const errors = reply.map(({ errorCode }) => errorName(errorCode));
  assert.equal(errors, ["INVALID_REQUEST", "INVALID_REQUEST", "NONE"]);
  assert.is(records.length, 1);
});

test("decideDeleteAcls serves many exact filters, but not many that match everything", () => {
  const names = Array.from({ length: 400 }, (_, i) => `t${i}`);
  const { after } = create(names.map((name) => creationOf(`Allow User:a Read Topic ${name}`)));
  const remove = (filters: AclQuery[]) =>
    decideDeleteAcls(after, { filters, index: new AclIndex() }).records.length;
  assert.is(remove(names.slice(1).map((name) => ({ ...ANY_ACL, resourceNameFilter: name }))), 399);
  assert.throws(() => remove(names.map(() => ANY_ACL)), /cover too many ACLs/);
});

test.run();
