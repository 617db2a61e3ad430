// Many new ACLs are indexed in steps, before their image becomes the current one.

import { runSteps } from "@odradek/base/steps";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { configOf } from "../configs/mod.ts";
import { type ClusterImage, EMPTY_IMAGE } from "../image.ts";
import { PersistentMap } from "../persistent_map.ts";
import { aclOf } from "../testing/acls.ts";
import { LiveAuthorizer } from "./live_authorizer.ts";

const test = suite("LiveAuthorizer.prepare");

const COUNT = 10_500;

test("decisions follow the current image, and index nothing that was prepared", () => {
  let reads = 0;
  /** As after a snapshot, all ACLs are new objects. */
  const imageFor = (user: string, endOffset: number): ClusterImage => {
    const acl = aclOf(`Allow User:${user} Read Topic t`);
    const entries = Array.from({ length: COUNT }, (_, i) => {
      const get = (): string => (reads++, `t${i}`);
      return [`${i}`, Object.defineProperty({ ...acl }, "resourceName", { get })] as const;
    });
    return { ...EMPTY_IMAGE, endOffset, acls: PersistentMap.from(entries) };
  };
  let image = EMPTY_IMAGE;
  const options = { config: configOf({}), image: () => image, isLoaded: () => true };
  const authorizer = new LiveAuthorizer(options);
  const resource = { type: "Topic", name: "t7" } as const;
  const readers = (): string[] =>
    ["alice", "bob"].filter((name) => {
      const principal = { type: "User", name };
      return authorizer.decide({ principal, host: "::1", operation: "Read", resource }).isAllowed;
    });
  for (const [i, user] of ["alice", "bob"].entries()) {
    const [before, revision] = [readers(), authorizer.revision()];
    const next = imageFor(user, i + 1);
    runSteps(authorizer.prepare(next));
    reads = 0;
    assert.equal(readers(), before);
    image = next;
    assert.equal(readers(), [user]);
    assert.is(reads, 0);
    assert.ok(authorizer.revision() > revision);
  }
});

test.run();
