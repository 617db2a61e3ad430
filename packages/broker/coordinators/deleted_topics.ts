// The deleted topics of a change of the metadata, found once for all coordinators of a reactor.

import type { Uuid } from "@odradek/base";
import type { Delta } from "@odradek/metadata";

type DeletedTopics = readonly { readonly id: Uuid; readonly name: string }[];

const found = new WeakMap<Delta, DeletedTopics>();

export function deletedTopics(delta: Delta): DeletedTopics {
  const topics =
    found.get(delta) ??
    delta.topics.flatMap(({ before, after }) =>
      before !== undefined && after === undefined ? [{ id: before.id, name: before.name }] : [],
    );
  found.set(delta, topics);
  return topics;
}
