// StreamsGroupTopologyDescriptionUpdate (KIP-1331). Kafka stores descriptions through a Java
// plugin. This is the response of a Kafka without one, whose heartbeats never request them.

import { type Endpoint, endpoint } from "@odradek/network";
import { StreamsGroupTopologyDescriptionUpdate } from "@odradek/protocol/messages/streams_group_topology_description_update";
import { Refusal } from "@odradek/protocol/refusal";
import { authorizeGroup } from "./group_requests.ts";
import { checkProtocolEnabled } from "./member_requests.ts";
import type { Services } from "./services.ts";

export function topologyDescriptionUpdateEndpoint(
  services: Pick<Services, "config" | "hooks" | "image">,
): Endpoint {
  return endpoint(StreamsGroupTopologyDescriptionUpdate, {
    handle: ({ groupId }, context) => {
      checkProtocolEnabled(services, "streams");
      authorizeGroup(services, context, { operation: "Read", groupId });
      throw new Refusal("UNSUPPORTED_VERSION", "This broker does not store topology descriptions");
    },
    refuse: (_, { code, detail }) => ({ errorCode: code, errorMessage: detail ?? null }),
  });
}
