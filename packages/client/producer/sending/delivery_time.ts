// Turns the fields `delayMs` and `deliverAt` of a record into the header that queues honour.

import { Fault } from "@odradek/base";
import { DELAY_MS_MAX, JOB_HEADERS } from "@odradek/protocol/queues/names";
import { wrongArgument } from "../../settings.ts";
import type { HeaderContent, TypedRecord } from "../record.ts";

type Timed = Pick<TypedRecord, "delayMs" | "deliverAt" | "headers">;

/** Throws Fault "configuration" for an invalid field. A time that has passed needs no header. */
export function headersWithTime(record: Timed, nowMs: number): HeaderContent[] {
  const atMs = deliveryTime(record, nowMs);
  const others = (record.headers ?? []).filter(({ key }) => key !== JOB_HEADERS.deliverAt);
  if (atMs <= nowMs) return others;
  return [...others, { key: JOB_HEADERS.deliverAt, value: String(Math.ceil(atMs)) }];
}

function deliveryTime({ delayMs, deliverAt }: Timed, nowMs: number): number {
  if (deliverAt === undefined) {
    if (typeof delayMs === "number" && delayMs <= DELAY_MS_MAX) return nowMs + delayMs;
    throw wrongArgument("delayMs", delayMs, `a number up to ${DELAY_MS_MAX}, which is a year`);
  }
  if (delayMs !== undefined) {
    throw new Fault("configuration", "A record has both delayMs and deliverAt: remove one");
  }
  // Not by `instanceof`: test runners have a Date of their own.
  const atMs = typeof deliverAt?.getTime === "function" ? deliverAt.getTime() : Number.NaN;
  if (atMs <= nowMs + DELAY_MS_MAX) return atMs;
  throw wrongArgument("deliverAt", deliverAt, "a valid Date at most a year ahead");
}
