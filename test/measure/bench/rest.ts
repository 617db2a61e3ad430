// What a broker costs before anybody asks it anything: until it first answers, and while it idles.

import { setTimeout as delay } from "node:timers/promises";
import type { Address } from "@odradek/base";
import { anonymousBytes, cpuMs, ofAll, ranMs } from "../../harness/costs.ts";
import type { IdlePlan } from "./plan.ts";
import { RawConnection } from "./raw_connection.ts";
import { ANSWERS, metadataFrame } from "./requests.ts";
import type { Figures } from "./results.ts";
import { ownSubject, type Subject } from "./subjects.ts";

const MB = 1024 * 1024;
/** What came before has its end: timers, collections, files that are closed. */
const SETTLE_MS = 1000;

export async function measureIdle({ seconds }: IdlePlan, { pids }: Subject): Promise<Figures> {
  await delay(SETTLE_MS);
  const [ranBefore, before] = [ofAll(pids, ranMs), performance.now()];
  await delay(seconds * 1000);
  const [ran, wall] = [ofAll(pids, ranMs) - ranBefore, performance.now() - before];
  return { "CPU %": 100 * ran / wall, "anonymous MB": ofAll(pids, anonymousBytes) / MB };
}

/** Of another one with so many reactors, until Metadata tells of a broker. */
export async function measureStart({ reactors = 1, addresses }: Subject): Promise<Figures> {
  const before = performance.now();
  const other = await ownSubject(reactors, { nodes: addresses.length, isTls: false });
  try {
    while (await brokerCount(other.addresses[0]) === 0) await delay(1);
    return { "first answer ms": performance.now() - before, "CPU ms": ofAll(other.pids, cpuMs) };
  } finally {
    await other.end();
  }
}

async function brokerCount(address: Address): Promise<number> {
  const answer = Promise.withResolvers<number>();
  const connection = await RawConnection.open(address, {
    answered: (head) => answer.resolve(head.getInt32(ANSWERS.metadata.brokersAt)),
    caughtUp: () => undefined,
    broken: answer.reject,
  });
  connection.send(metadataFrame());
  const count = await answer.promise;
  connection.close();
  return count;
}
