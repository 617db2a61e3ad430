// The tagged fields that make InitializeShareGroupState and DeleteShareGroupState conditional, so
// that a delayed request cannot replace newer state. Kafka and older releases ignore them.

import { int64 } from "../../schema/mod.ts";

/** The default: the request is unconditional, or the response has kept no state. */
export const NO_STATE_VERSION = -1;

/** The tag is far above Kafka's, which count up from 0. */
export const stateVersion = int64.default(BigInt(NO_STATE_VERSION)).tag(30_130);
