// The check of replication factors in `reassign-partitions --generate`.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { checkReplicationFactors } from "./generate.ts";

const test = suite("reassign --generate");

test("checkReplicationFactors names the topics that have more replicas than brokers", () => {
  const of = (topic: string, ...replicas: number[]) => ({ topic, partition: 0, replicas });
  const partitions = [of("a", 1, 2), of("b", 1, 2, 3), of("b", 2, 3, 1), of("c", 1, 2, 3, 4)];
  checkReplicationFactors(partitions, 4);
  assert.throws(
    () => checkReplicationFactors(partitions, 2),
    /^Error: Replication factor: 4 larger than available brokers: 2\. .*: b \(3\), c \(4\); add /,
  );
  const many = Array.from({ length: 12 }, (_, i) => of(`t${i}`, 1, 2));
  assert.throws(() => checkReplicationFactors(many, 1), /t9 \(2\) and 2 more; /);
});

test.run();
