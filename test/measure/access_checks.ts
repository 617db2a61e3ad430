// Times decisions of access, for the shapes that the ACLs of large clusters have.

import { parseArgs } from "node:util";
import { AclIndex } from "@odradek/metadata/access/acl_index";
import { type AccessQuestion, type AccessRules, decide } from "@odradek/metadata/access/authorizer";
import { type AclText, aclRecords } from "@odradek/metadata/testing/acls";
import { imageOf } from "@odradek/metadata/testing/image_of";

const CHECKS = 50_000;

interface Shape {
  readonly name: string;
  readonly acl: (i: number) => AclText;
  readonly question: (i: number) => Pick<AccessQuestion, "principal" | "resource">;
}

const user = (i: number) => ({ type: "User", name: `user-${i}` });
const topic = (name: string) => ({ type: "Topic", name }) as const;

const SHAPES: readonly Shape[] = [
  {
    name: "each user has a topic",
    acl: (i) => `Allow User:user-${i} Write Topic orders-of-user-${i}`,
    question: (i) => ({ principal: user(i), resource: topic(`orders-of-user-${i}`) }),
  },
  {
    name: "each user has a prefix",
    acl: (i) => `Allow User:user-${i} Write Topic team-${i}-*`,
    question: (i) => ({ principal: user(i), resource: topic(`team-${i}-orders`) }),
  },
  {
    name: "all users have one topic",
    acl: (i) => `Allow User:user-${i} Write Topic orders`,
    question: (i) => ({ principal: user(i), resource: topic("orders") }),
  },
  {
    name: "one user from many hosts",
    acl: (i) => `Allow User:user-1 Write Topic orders 10.1.${i >> 8}.${i & 255}`,
    question: () => ({ principal: user(1), resource: topic("orders") }),
  },
  {
    name: "20 prefixes of each other",
    acl: (i) => `Allow User:user-${i} Write Topic ${"a".repeat(1 + (i % 20))}*`,
    question: (i) => ({ principal: user(i), resource: topic("a".repeat(40)) }),
  },
];

/** CPU time, which other processes do not lengthen. */
function processorMs(): number {
  return process.cpuUsage().user / 1000;
}

function measure({ name, acl, question }: Shape, count: number): string {
  const records = aclRecords(...Array.from({ length: count }, (_, i) => acl(i)));
  const beganMs = processorMs();
  const { acls } = imageOf(records);
  const index = new AclIndex();
  index.follow(acls);
  const loadedMs = processorMs() - beganMs;
  const rules: AccessRules = { superUsers: new Set(), isOpenWithoutAcls: false, acls: index };
  const questions = Array.from({ length: 1000 }, (_, i) => ({
    ...question((i * 7) % count),
    host: "10.1.0.7",
    operation: "Write" as const,
  }));
  let allowed = 0;
  const run = (): number => {
    const startMs = processorMs();
    for (let i = 0; i < CHECKS; i++) {
      if (decide(rules, questions[i % questions.length] as AccessQuestion).isAllowed) allowed++;
    }
    return ((processorMs() - startMs) * 1000) / CHECKS;
  };
  run();
  const checkUs = Math.min(run(), run(), run());
  if (allowed === 0) throw new Error(`Nothing is allowed where ${name}`);
  return `${name.padEnd(26)} ${checkUs.toFixed(2).padStart(6)} ${loadedMs.toFixed(0).padStart(6)}`;
}

const { values } = parseArgs({ options: { acls: { type: "string", default: "10000" } } });
const count = Number(values.acls);
console.log(`${count} ACLs`.padEnd(26), "  us a check, ms to load");
for (const shape of SHAPES) console.log(measure(shape, count));
