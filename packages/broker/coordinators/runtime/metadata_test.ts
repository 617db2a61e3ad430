// How far coordinators have come with the metadata.

import type { Delta } from "@odradek/metadata";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { clusterImage, testUuid } from "../../testing/images.ts";
import { Metadata, MetadataPosition } from "./metadata.ts";

const test = suite("coordinators/runtime/metadata");

const imageOf = (...names: readonly string[]) =>
  clusterImage({ topics: names.map((name) => ({ name, id: testUuid(name.charCodeAt(0)) })) });

/** Topics that are new, and with a minus those that are gone. */
function topicsIn({ change }: MetadataPosition): string[] {
  return ((change?.delta as Delta | undefined)?.topics ?? []).flatMap(({ before, after }) => {
    if (after === undefined) return [`-${before?.name}`];
    return before === undefined ? [after.name] : [];
  });
}

test("MetadataPosition has all changes in one that came since it was passed", () => {
  const metadata = new Metadata();
  const position = new MetadataPosition(metadata);
  assert.is(position.change, undefined);
  metadata.follow(imageOf("a"));
  metadata.follow(imageOf("a", "b"));
  const { change } = position;
  assert.equal(topicsIn(position), ["a", "b"]);
  metadata.follow(imageOf("b"));
  assert.ok(change);
  position.pass(change);
  assert.equal(topicsIn(position), ["-a"]);
});

test("MetadataPosition shares a change with others that have come as far", () => {
  const metadata = new Metadata();
  const [one, other] = [new MetadataPosition(metadata), new MetadataPosition(metadata)];
  metadata.follow(imageOf("a"));
  assert.is(one.change, other.change);
});

test.run();
