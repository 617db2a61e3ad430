// The rule about containers of Docker in which nodes run, or ran.

import { onOneLine } from "@odradek/base/texts/one_line";
import {
  type ContainerFacts,
  CONTAINERS,
  containerLog,
} from "../../../diagnosis/facts/containers.ts";
import type { FindingFields } from "../../finding.ts";
import type { Rule } from "../../rule.ts";
import { counted, sizeText } from "../../../texts.ts";

const DAY_MS = 24 * 3600 * 1000;
/** 128 and the number of the signal. */
const KILLED = 137;
const TERMINATED = 143;

export const containers: Rule = ({ containers: all, manifest: { createdMs } }) => {
  const nodes = all.filter((one) => one.isNode && !isReplaced(one, all));
  const stopped = nodes.filter(wasStopped);
  const isAlive = nodes.some(({ status }) => status === "running");
  return [
    // Beside others that run it may be meant; if not, `unreachable` tells of it.
    ...(stopped.length > 0 && !isAlive ? [allStopped(stopped)] : []),
    ...nodes
      .filter((one) => !wasStopped(one))
      .flatMap((one): FindingFields[] => {
        const trouble = troubleOf(one, createdMs);
        if (trouble === undefined) return [];
        const files = [containerLog(one.name), CONTAINERS];
        return [{ severity: "error", subject: `container ${one.name}`, files, ...trouble }];
      }),
  ];
};

/** What to do about an address where no process listens. Undefined: no container explains it. */
export function containerRemedy(
  port: number,
  containers: readonly ContainerFacts[],
): string | undefined {
  const having = containers.filter(({ ports }) => ports.some((one) => one.includes(`:${port}->`)));
  const [one] = having;
  if (one === undefined || having.some(({ status }) => status === "running")) return undefined;
  return wasStopped(one)
    ? `its container ${one.name} was stopped: ${startOf(one)}`
    : `its container ${one.name} is not running: fix the container finding below first`;
}

/** A compose file may have the same node twice, for a small and for a large cluster. */
function isReplaced(one: ContainerFacts, all: readonly ContainerFacts[]): boolean {
  const id = idOf(one);
  if (id === undefined || one.status === "running") return false;
  return all.some((other) => other.status === "running" && idOf(other) === id);
}

function idOf({ environment }: ContainerFacts): string | undefined {
  return environment.find((one) => /^KAFKA_(NODE|BROKER)_ID=/.test(one))?.replace(/^.*?=/, "");
}

function wasStopped({ status, exitCode, isOutOfMemory }: ContainerFacts): boolean {
  return status === "exited" && !isOutOfMemory && (exitCode === 0 || exitCode === TERMINATED);
}

function allStopped(nodes: readonly ContainerFacts[]): FindingFields {
  const names = nodes.map(({ name }) => name);
  const services = nodes.flatMap(({ service }) => service ?? []).join(" ");
  return {
    severity: "error",
    subject: "containers",
    message: `no node is running, and ${counted("container", names)} exited cleanly`,
    sinceMs: Math.max(...nodes.map(({ finishedAt }) => Date.parse(finishedAt))),
    remedy:
      services === "" ? `docker start ${names.join(" ")}` : `docker compose start ${services}`,
    files: [CONTAINERS],
  };
}

type Trouble = Pick<FindingFields, "message" | "sinceMs" | "remedy"> & Partial<FindingFields>;

function troubleOf(one: ContainerFacts, createdMs: number): Trouble | undefined {
  const { name, status, health, restarts, lastWords, error } = one;
  const finishedMs = Date.parse(one.finishedAt);
  if (status === "paused") {
    return { message: "it is paused", sinceMs: null, remedy: `docker unpause ${name}` };
  }
  if (status === "created") {
    const message = `it was never started${error === undefined ? "" : `: ${error}`}`;
    return { message, sinceMs: null, remedy: startOf(one) };
  }
  if (status !== "running") {
    const what = status === "restarting" ? "it is in a restart loop" : "it has exited";
    const words = lastWords === undefined ? "" : `; its log ends with: ${lastWords}`;
    return {
      message: `${what}: ${endOf(one)}${words}`,
      sinceMs: finishedMs,
      remedy: remedyOf(one),
    };
  }
  if (health?.status === "unhealthy") {
    const message = `its health check fails: ${onOneLine(health.lastOutput)}`;
    return { message, sinceMs: null, remedy: "see its log for details" };
  }
  if (restarts === 0 || createdMs - finishedMs > DAY_MS) return undefined;
  return {
    severity: "warning",
    message: `it exited and was restarted ${restarts === 1 ? "once" : `${restarts} times`}`,
    sinceMs: finishedMs,
    remedy: "its log shows why it exited, unless it was killed (dmesg)",
  };
}

function endOf({ isOutOfMemory, memoryLimitBytes, exitCode, error }: ContainerFacts): string {
  const limit = memoryLimitBytes === undefined ? "was available" : sizeText(memoryLimitBytes);
  if (isOutOfMemory) return `it needed more memory than ${limit}`;
  if (error !== undefined) return error;
  return exitCode === KILLED ? "it was killed" : `exit status ${exitCode}`;
}

function remedyOf(one: ContainerFacts): string {
  if (one.isOutOfMemory) return `raise its memory limit (mem_limit), then ${startOf(one)}`;
  return one.exitCode === KILLED ? startOf(one) : `fix the error in its log, then ${startOf(one)}`;
}

function startOf({ name, service }: ContainerFacts): string {
  return service === undefined ? `docker start ${name}` : `docker compose up --detach ${service}`;
}
