// The CPU time of the workload `stream` with many groups in the token and many ACLs, against that
// with one user and no groups. Both nodes run at once, so that other load disturbs them equally.

import { randomUUID } from "node:crypto";
import { parseArgs } from "node:util";
import type { WorkloadResult } from "@odradek/cli/perf/workload/result";
import { type Acl, connect, unwrap } from "@odradek/client";
import { startCluster } from "../../../harness/cluster.ts";
import { wholeNumber } from "../../../harness/command_line.ts";
import { median } from "../../../harness/statistics.ts";
import { Verdicts } from "../../../harness/verdicts.ts";
import { odradek } from "./command.ts";

const { values } = parseArgs({
  options: {
    groups: { type: "string", default: "200" },
    acls: { type: "string", default: "100000" },
    rounds: { type: "string", default: "3" },
    seconds: { type: "string", default: "30" },
    scale: { type: "string", default: "1" },
  },
});
const groups = Array.from({ length: wholeNumber("groups", values.groups, 1) }, () => randomUUID());
const ACLS_PER_REQUEST = 5000;
await using cleanup = new AsyncDisposableStack();

function grant(principal: string, resourceType: Acl["resourceType"], resourceName = "*"): Acl {
  return { principal, resourceType, resourceName, operation: "all", permission: "allow" };
}

/** Every group of the token has an ACL on the workload's topic, and as many others have a Deny. */
function groupAcls(count: number): Acl[] {
  const acls = groups.flatMap((group): Acl[] => [
    grant(`Group:${group}`, "topic"),
    grant(`Group:${group}`, "group"),
    { ...grant(`Group:${randomUUID()}`, "topic"), permission: "deny" },
  ]);
  for (let i = acls.length; i < count; i++) {
    const acl = grant(`Group:${groups[i % groups.length]}`, "topic", `team-${i >> 2}`);
    acls.push({ ...acl, patternType: i % 2 === 0 ? "literal" : "prefixed" });
  }
  return acls;
}

/** Starts a node. Returns a function that measures its CPU time per record, in µs. */
async function prepare(acls: readonly Acl[], hasGroups: boolean): Promise<() => Promise<number>> {
  const config = ["odradek.reactors=1", "group.initial.rebalance.delay.ms=0"];
  if (hasGroups) config.push("odradek.oauth.groups.claim=groups");
  const nodes = cleanup.use(await startCluster({ nodes: 1, isSecure: true, config }));
  await using cluster = connect(nodes.addresses);
  for (let at = 0; at < acls.length; at += ACLS_PER_REQUEST) {
    const outcomes = await cluster.admin.createAcls(acls.slice(at, at + ACLS_PER_REQUEST));
    for (const outcome of outcomes.values()) unwrap(outcome);
  }
  const claim = hasGroups ? ` unsecuredLoginListClaim_groups=",${groups}"` : "";
  const jaas =
    "sasl.jaas.config=org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule " +
    `required unsecuredLoginStringClaim_sub="alice"${claim};`;
  const properties = ["security.protocol=SASL_PLAINTEXT", "sasl.mechanism=OAUTHBEARER", jaas];
  const args = [
    ...["perf", "workload", "--json", "--workload", "stream", "--rate-factor", values.scale],
    ...["--warmup", "2", "--duration", values.seconds, "--broker-pid", `${nodes.pidOf(1)}`],
    ...["--bootstrap-server", nodes.addressOf(1, "SASL_PLAINTEXT")],
    ...properties.flatMap((one) => ["--command-property", one]),
  ];
  return async () => {
    const output = await odradek(args, new AbortController().signal);
    const { broker, consumedRecordsPerSecond, seconds }: WorkloadResult =
      JSON.parse(output).workloads[0];
    if (broker === null) throw new Error("The workload has not measured the broker");
    return (
      (1e6 * (broker.userSeconds + broker.kernelSeconds)) / (consumedRecordsPerSecond * seconds)
    );
  };
}

const ofUser = await prepare([grant("User:alice", "topic"), grant("User:alice", "group")], false);
const ofGroups = await prepare(groupAcls(wholeNumber("acls", values.acls, 1)), true);
const ratios: number[] = [];
for (let round = 0; round <= wholeNumber("rounds", values.rounds, 1); round++) {
  const [user, member] = await Promise.all([ofUser(), ofGroups()]);
  const costs = `user ${user.toFixed(1)}, groups ${member.toFixed(1)} µs per record`;
  console.log(`${round === 0 ? "warm-up" : `round ${round}`}: ${costs}`);
  if (round > 0) ratios.push(member / user);
}
const verdicts = new Verdicts();
const seen = `${median(ratios).toFixed(2)} (${ratios.map((one) => one.toFixed(2)).join(", ")})`;
verdicts.target("groups cost at most 1.1 times the CPU time", median(ratios) <= 1.1, seen);
process.exitCode = verdicts.end();
