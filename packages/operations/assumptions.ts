// The facts on which a plan relies, such as topic ids, producer epochs and committed offsets. A
// plan runs only if a second reading finds the same facts.

import { BrokerRefused, type Cluster, unwrap } from "@odradek/client";
import { type Assumptions, OperationFailed, type OperationPlan } from "./operation.ts";

export type { Assumptions };

const ABSENT = ["UNKNOWN_TOPIC_OR_PARTITION", "TOPIC_AUTHORIZATION_FAILED"];

/** A plan was rejected before it changed anything. */
export class ClusterChanged extends OperationFailed {
  constructor(change: string) {
    super(`The cluster has changed since the preview: ${change}`);
  }
}

/** The parts of a plan that are compared before it runs. */
export type PlanChecks = Partial<Pick<OperationPlan, "assumptions" | "warnings" | "obstacles">>;

/** Throws ClusterChanged if a fact differs, or for an obstacle or a new warning. */
export function checkPlan(planned: PlanChecks, current: PlanChecks): void {
  const { assumptions = {}, obstacles = [], warnings = [] } = current;
  for (const subject of Object.keys({ ...planned.assumptions, ...assumptions })) {
    const [before = "none", now = "none"] = [planned.assumptions?.[subject], assumptions[subject]];
    if (before !== now) throw new ClusterChanged(`${subject} was ${before}, and is now ${now}`);
  }
  const [risk] = [...obstacles, ...warnings.filter((one) => !planned.warnings?.includes(one))];
  if (risk !== undefined) throw new ClusterChanged(risk);
}

/** A topic that is created again gets another id. Missing and hidden topics have none. */
export async function readTopicIds(
  { admin }: Cluster,
  topics: Iterable<string>,
): Promise<Assumptions> {
  const names = [...new Set(topics)];
  const ids: Record<string, string> = {};
  for (const [topic, outcome] of names.length === 0 ? [] : await admin.describeTopics(names)) {
    if (outcome instanceof BrokerRefused && ABSENT.includes(outcome.error)) continue;
    Object.assign(ids, topicIdAssumption(topic, unwrap(outcome).topicId));
  }
  return ids;
}

export function topicIdAssumption(topic: string, topicId: string): Assumptions {
  return { [`the id of topic ${topic}`]: topicId };
}
