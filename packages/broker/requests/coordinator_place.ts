// The place of a group or a transactional id for handlers that need it before anybody has asked
// for a coordinator: the internal topic is created when it is first wanted.

import { topicNamed } from "@odradek/metadata";
import type { RequestContext } from "@odradek/network";
import { Refusal } from "@odradek/protocol/refusal";
import { type CoordinatorPlace, placeOf } from "../coordinators/route.ts";
import type { InternalTopic } from "../cluster/internal_topics/definitions.ts";
import type { TopicCreation } from "../cluster/topic_creation.ts";
import { forwardedFor } from "./forwarded_for.ts";
import type { Services } from "./services.ts";

export type PlaceServices = Pick<Services, "image"> & {
  readonly creation: Pick<TopicCreation, "want">;
};

/** Refuses with COORDINATOR_NOT_AVAILABLE if the topic cannot be created now. */
export async function createdPlaceOf(
  { image, creation }: PlaceServices,
  { name }: InternalTopic,
  { key, context }: { readonly key: string; readonly context: RequestContext },
): Promise<CoordinatorPlace> {
  if (topicNamed(image(), name) === undefined) {
    const refusal = await creation.want(name, forwardedFor(context));
    if (refusal !== undefined) {
      const why = `${name} does not exist yet: ${refusal.message}`;
      throw new Refusal("COORDINATOR_NOT_AVAILABLE", why);
    }
  }
  const place = placeOf(image(), name, key);
  if (place === undefined) throw new Refusal("COORDINATOR_NOT_AVAILABLE");
  return place;
}
