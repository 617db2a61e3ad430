// Begins the state of share partitions (KIP-932); the group's coordinator sends it to the share
// coordinator.

import {
  api,
  array,
  int16,
  int32,
  int64,
  type Request,
  type ResponseDraft,
  string,
  uuid,
} from "../schema/mod.ts";
import { stateVersion } from "./odradek/share_state_version.ts";

export const InitializeShareGroupState = api({
  key: 83,
  name: "InitializeShareGroupState",
  versions: [0, 0],
  flexibleSince: 0,
  request: {
    groupId: string,
    topics: array({
      topicId: uuid,
      partitions: array({
        partition: int32,
        /** Fences whoever knows the share partition from earlier. */
        stateEpoch: int32,
        /** -1: decided later, by its leader. */
        startOffset: int64,
        /** An extension of this project: state with another version is kept. */
        expectedVersion: stateVersion,
      }),
    }),
  },
  response: {
    results: array({
      topicId: uuid,
      partitions: array({
        partition: int32,
        errorCode: int16,
        errorMessage: string.nullable().default(null),
        /** An extension of this project: the version of the state that was kept. */
        keptVersion: stateVersion,
      }),
    }),
  },
});
export type InitializeShareGroupStateRequest = Request<typeof InitializeShareGroupState>;
export type InitializeShareGroupStateResponse = ResponseDraft<typeof InitializeShareGroupState>;
