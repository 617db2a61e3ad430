// The requests and responses of share sessions.

import type { ShareAcknowledge } from "@odradek/protocol/messages/share_acknowledge";
import type { ShareFetch } from "@odradek/protocol/messages/share_fetch";
import type { Request, Response } from "@odradek/protocol/schema/mod";

export type ShareRequest = Request<typeof ShareFetch> | Request<typeof ShareAcknowledge>;
export type ShareResponse = Response<typeof ShareFetch> | Response<typeof ShareAcknowledge>;
export type FetchedPartition = Response<
  typeof ShareFetch
>["responses"][number]["partitions"][number];

/** Indexed by the acknowledge type of the protocol. */
export const RESULTS = ["gap", "accept", "release", "reject", "renew"] as const;
