// Reports to the active controller that the objects of some entries in the sweep ledger are
// deleted. The API is this project's own, and ApiVersions does not list it.

import { api, array, int16, int32, int64, string } from "../../schema/mod.ts";

export const CompleteSweeps = api({
  key: 30_105,
  name: "CompleteSweeps",
  versions: [0, 0],
  flexibleSince: 0,
  request: {
    brokerId: int32,
    brokerEpoch: int64,
    /** The config keys of the entries. */
    keys: array(string),
  },
  response: { errorCode: int16.default(0) },
});
