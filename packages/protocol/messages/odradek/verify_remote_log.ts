// Makes a broker check a part of a tiered partition's objects, so the client needs no credentials
// for the store. The API is this project's own, and ApiVersions does not list it.

import { api, array, boolean, int16, int32, int64, string } from "../../schema/mod.ts";

export const VerifyRemoteLog = api({
  key: 30_106,
  name: "VerifyRemoteLog",
  versions: [0, 0],
  flexibleSince: 0,
  request: {
    topic: string,
    partition: int32,
    /** 0, or `nextOffset` of the previous response. */
    fromOffset: int64,
    /** Whether all records are downloaded. Otherwise only indexes and sizes are checked. */
    isDeep: boolean,
  },
  response: {
    throttleTimeMs: int32.default(0),
    errorCode: int16.default(0),
    errorMessage: string.nullable().default(null),
    segments: int32.default(0),
    bytes: int64.default(0n),
    problems: array(string),
    /** -1 at the end of the remote log. */
    nextOffset: int64.default(-1n),
    /** The end offset of the store's newest manifest: 0 without one, and -1 if it is corrupt. */
    endOffset: int64.default(-1n),
  },
});
