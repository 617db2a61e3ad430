// The tagged fields that make requests to the share coordinator conditional, so that a delayed
// request or an outdated leader cannot change newer state. Kafka and older releases ignore them.

import { int64 } from "../../schema/mod.ts";

/** The default: the request is unconditional, or the response has no version. */
export const NO_STATE_VERSION = -1;

/** The tag is far above Kafka's, which count up from 0. */
export const stateVersion = int64.default(BigInt(NO_STATE_VERSION)).tag(30_130);
