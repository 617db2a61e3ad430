// The tagged fields that make DeleteShareGroupState conditional, so that a delayed request cannot
// delete newer state. Kafka and older releases ignore them (KIP-482), and always delete.

import { int64 } from "../../schema/mod.ts";

/** The default: the request is unconditional, or the response has deleted the state. */
export const NO_STATE_VERSION = -1;

/** The tag is far above Kafka's, which count up from 0. */
export const stateVersion = int64.default(BigInt(NO_STATE_VERSION)).tag(30_130);
