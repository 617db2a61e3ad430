// When a partition may lack share state.

import type { Uuid } from "@odradek/base";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import type { ShareRequest, ShareResponse } from "../../queues/messages.ts";
import { checkResponse } from "./responses.ts";

const test = suite("checkResponse");

const NO_STATE = "Partition 1 is not initialized for group red";
const FETCHED = { acknowledgeErrorCode: 0, acquiredRecords: [] };

function problemOf(result: object, everAssigned: readonly number[]): string | undefined {
  const topicId = "1DQbU4IiYozeskiP033vpg" as Uuid;
  const partitions = [{ partitionIndex: 1, errorCode: -1, ...result }];
  return checkResponse(
    { topics: [] } as unknown as ShareRequest,
    { errorCode: 0, responses: [{ topicId, partitions }] } as unknown as ShareResponse,
    {
      topicId,
      isStopping: false,
      hasDeposedCoordinator: false,
      everAssigned: new Set(everAssigned),
    },
  );
}

test("a fetch may find no state only before the partition's first assignment", () => {
  const result = { ...FETCHED, errorMessage: NO_STATE };
  assert.is(problemOf(result, [0]), undefined);
  assert.is(problemOf(result, [0, 1]), `partition error -1 (${NO_STATE})`);
});

test("an unassigned partition excuses neither other errors nor a failed acknowledgement", () => {
  assert.is(problemOf({ ...FETCHED, errorMessage: "Bug" }, [0]), "partition error -1 (Bug)");
  assert.is(problemOf({ errorMessage: NO_STATE }, [0]), `partition error -1 (${NO_STATE})`);
});

test.run();
