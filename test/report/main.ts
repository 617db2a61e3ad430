// Plants each fault in three nodes, makes a report, and says whether it names the fault and keeps
// the secrets of the nodes.

import { FAULTS, live, missed } from "./faults.ts";
import { leaksIn, report, startNodes } from "./nodes.ts";

/** With a node that does not answer, too. */
const MS_MAX = 60_000;

const own = new Map<number, readonly string[]>();
await using nodes = await startNodes(own);
let failures = 0;
for (const fault of FAULTS) {
  await fault.plant({ nodes, own });
  const { path, findings, tookMs } = await report(nodes, fault.args?.(nodes) ?? live(nodes));
  await fault.heal?.({ nodes, own });
  const problems = [
    ...missed(fault, findings).map(
      (one) => `${fault.expected.length > 0 ? "not " : ""}found: ${one}`,
    ),
    ...(await leaksIn(path)).map((name) => `a secret is in ${name}`),
    ...(tookMs > MS_MAX ? ["it took more than a minute"] : []),
  ];
  console.log(
    `${problems.length === 0 ? "ok  " : "FAIL"} ${fault.name}, ${Math.round(tookMs / 1000)} s`,
  );
  for (const line of [...problems, ...(problems.length === 0 ? [] : findings)]) {
    console.log(`     ${line}`);
  }
  if (problems.length > 0) failures++;
}
console.log(`${FAULTS.length - failures} passed, ${failures} failed`);
process.exitCode = failures === 0 ? 0 : 1;
