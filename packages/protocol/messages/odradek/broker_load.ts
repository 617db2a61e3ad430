// Reports the sizes of a broker's replicas and volumes to the active controller, for continuous
// balancing. The API is this project's own, and ApiVersions does not list it.

import {
  api,
  array,
  boolean,
  int16,
  int32,
  int64,
  type Request,
  string,
} from "../../schema/mod.ts";

export const BrokerLoad = api({
  key: 30_101,
  name: "BrokerLoad",
  versions: [0, 0],
  flexibleSince: 0,
  request: {
    brokerId: int32,
    brokerEpoch: int64,
    /** The online log directories. */
    directories: array({
      path: string,
      isCordoned: boolean,
      totalBytes: int64,
      usableBytes: int64,
      topics: array({
        name: string,
        partitions: array({ partitionIndex: int32, partitionSize: int64, isFutureKey: boolean }),
      }),
    }),
  },
  response: {
    errorCode: int16.default(0),
    /** Whether the cluster is healthy enough for the broker to move replicas between its disks. */
    mayMove: boolean.default(false),
  },
});
export type BrokerLoadRequest = Request<typeof BrokerLoad>;
