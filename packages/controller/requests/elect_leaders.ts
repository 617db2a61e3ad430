// ElectLeaders: from brokers that hand it on, or from tools that ask the controller itself.

import {
  CLUSTER,
  type Endpoint,
  endpoint,
  type Hooks,
  type RequestContext,
} from "@odradek/network";
import { errors } from "@odradek/protocol/errors";
import { ElectLeaders, type ElectLeadersRequest } from "@odradek/protocol/messages/elect_leaders";
import { DESIGNATED_ELECTION } from "@odradek/protocol/messages/odradek/unclean_recovery";
import { Refusal } from "@odradek/protocol/refusal";
import type { Controller } from "../controller.ts";
import {
  decideElectLeaders,
  type ElectionKind,
  refusedElection,
} from "../decide/elect_leaders.ts";

const TYPES: Readonly<Record<number, ElectionKind>> = {
  0: "preferred",
  1: "unclean",
  [DESIGNATED_ELECTION]: "designated",
};

/** Before that an answer has no error of its own, only those of partitions. */
const ERROR_SINCE = 1;

export function electLeadersEndpoint(controller: Controller, hooks: Hooks): Endpoint {
  const elect = async (request: ElectLeadersRequest, context: RequestContext) => {
    const { electionType, topicPartitions: topics, timeoutMs } = request;
    if (!hooks.authorize(context, "Alter", CLUSTER)) {
      throw new Refusal("CLUSTER_AUTHORIZATION_FAILED");
    }
    // As Kafka, whose time is up before it begins.
    if (timeoutMs <= 0 && topics?.length !== 0) throw new Refusal("REQUEST_TIMED_OUT");
    const type = TYPES[electionType];
    if (type === undefined) {
      throw new Refusal("INVALID_REQUEST", `Unknown election type ${electionType}`);
    }
    if (type === "designated" && topics?.every((one) => one.designations !== null) !== true) {
      throw new Refusal("INVALID_REQUEST", "A designated election must name the replicas to elect");
    }
    const replicaElectionResults = await controller.decide((next, given) =>
      decideElectLeaders(next, { type, topics }, given)
    );
    return { errorCode: errors.NONE.code, replicaElectionResults };
  };
  return endpoint(ElectLeaders, {
    async handle(request, context) {
      try {
        return await elect(request, context);
      } catch (error) {
        // By NOT_CONTROLLER an envelope finds its way.
        const isTold = error instanceof Refusal && error.error !== "NOT_CONTROLLER";
        if (context.version >= ERROR_SINCE || !isTold) throw error;
        return { replicaElectionResults: refusedAll(request, error) };
      }
    },
    refuse: (request, refusal, version) => ({
      ...(version >= ERROR_SINCE && { errorCode: refusal.code }),
      replicaElectionResults: refusedAll(request, refusal),
    }),
  });
}

function refusedAll({ topicPartitions }: ElectLeadersRequest, refusal: Refusal) {
  return (topicPartitions ?? []).map(({ topic, partitions }) => ({
    topic,
    partitionResult: partitions.map((partition) => refusedElection(partition, refusal)),
  }));
}
