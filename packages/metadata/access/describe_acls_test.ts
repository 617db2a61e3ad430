// What DescribeAcls finds, resource by resource.

import { runSteps } from "@odradek/base/steps";
import { Refusal } from "@odradek/protocol/refusal";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { type AclText, aclRecords, ANY_ACL } from "../testing/acls.ts";
import { imageOf } from "../testing/image_of.ts";
import { AclIndex } from "./acl_index.ts";
import { describeAcls } from "./describe_acls.ts";

const test = suite("describeAcls");

test("describeAcls lists the ACLs of each resource together", () => {
  const image = imageOf(
    aclRecords(
      "Allow User:a Read Topic t",
      "Deny User:b Read Topic t",
      "Allow User:a Read Topic t*",
    ),
  );
  const counts = (filter: object) =>
    runSteps(describeAcls(image, { ...ANY_ACL, ...filter }))
      .map(({ resourceName, patternType, acls }) => `${resourceName} ${patternType} ${acls.length}`)
      .sort();
  assert.equal(counts({}), ["t 3 2", "t 4 1"]);
  assert.equal(counts({ principalFilter: "User:a" }), ["t 3 1", "t 4 1"]);
  assert.equal(counts({ resourceTypeFilter: 99 }), []);
  assert.throws(
    () => counts({ operation: 0 }),
    (error: unknown) => error instanceof Refusal,
  );
});

test("describeAcls finds the same with an index, and visits only the candidates", () => {
  const others = Array.from({ length: 100 }, (_, i): AclText => `Allow User:o Read Topic o${i}`);
  const crowd = Array.from({ length: 20 }, (_, i): AclText => `Allow User:${i} Read Topic tt`);
  const own: AclText[] = ["Allow User:a Read Topic t*", "Deny User:a Read Group tt"];
  const image = imageOf(aclRecords(...others, ...crowd, ...own, "Allow User:b Read Topic *"));
  const index = runSteps(AclIndex.build(image.acls));
  const filters = [1, 2, 3, 4].flatMap((patternTypeFilter) =>
    [
      ...["t", "tt", "*", "x"].map((resourceNameFilter) => ({ resourceNameFilter })),
      { principalFilter: "User:a" },
    ].map((one) => ({ ...ANY_ACL, ...one, patternTypeFilter })),
  );
  for (const filter of filters) {
    const ids = (given?: AclIndex) =>
      runSteps(describeAcls(image, filter, given))
        .flatMap(({ acls }) => acls.map((acl) => JSON.stringify(acl)))
        .sort();
    assert.equal(ids(index), ids());
    assert.ok([...describeAcls(image, filter, index)].length <= 1);
  }
});

test.run();
