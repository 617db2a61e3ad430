// What mirroring uses of its reactor, and the rules that all of its tasks share.

import {
  Bug,
  type Clock,
  type Files,
  type Random,
  reason,
  sleep,
  type Transport,
} from "@odradek/base";
import type { LoadGss } from "@odradek/base/gss";
import type { NodeConfig, ResolvedConfig } from "@odradek/metadata/configs/mod";
import { redact } from "@odradek/metadata/configs/security/redact";
import type { MirrorLink } from "@odradek/metadata/mirroring/state";
import type { Logger } from "@odradek/network";
import { errorName } from "@odradek/protocol/errors";
import {
  type MirrorProblem,
  type MirrorUpdate,
  UpdateMirror,
} from "@odradek/protocol/messages/odradek/mirrors";
import { limitDetail, Refusal } from "@odradek/protocol/refusal";
import type { BrokerLinks } from "../../cluster/broker_links.ts";
import type { ControllerLink } from "../../cluster/controller_link.ts";
import type { CoordinatorService } from "../../coordinators/service.ts";
import type { MetadataFeed } from "../../cluster/metadata_feed.ts";
import type { LogDirectory } from "../../directories/log_directories.ts";
import type { Partitions } from "../../partitions/partitions.ts";
import type { ReplicaFeatures } from "../../replica/feature.ts";
import type { FetcherMemory } from "../../replication/fetcher_memory.ts";
import type { ShareStateServices } from "../share/services.ts";
import type { TopicCreation } from "../../cluster/topic_creation.ts";

interface MirrorReactor {
  readonly index: number;
  readonly fetcherMemory?: FetcherMemory | undefined;
  readonly broker: {
    readonly node: NodeConfig;
    readonly clusterId: string;
    readonly directories: readonly LogDirectory[];
  };
  readonly ports: {
    readonly clock: Clock;
    readonly random: Random;
    readonly files: Files;
    readonly transport: Transport;
    readonly gss?: LoadGss | undefined;
  };
  readonly shared: { readonly reactorsInUse: () => number };
  readonly diagnostics: { readonly logger: Logger };
}

export interface MirrorParts {
  readonly reactor: MirrorReactor;
  readonly config: () => ResolvedConfig;
  readonly metadata: Pick<MetadataFeed, "image" | "newest" | "until">;
  readonly controller: Pick<ControllerLink, "askApart">;
  readonly links: Pick<BrokerLinks, "ask">;
  readonly creation: Pick<TopicCreation, "ensure">;
  readonly share: Pick<ShareStateServices, "state">;
  readonly data: { readonly partitions: Partitions; readonly features: ReplicaFeatures };
  /** The coordinators of all reactors of this broker. */
  readonly coordinators: CoordinatorService;
}

export interface MirrorContext extends MirrorParts {
  readonly nodeId: number;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  /** Aborts when the reactor stops, or the link is deleted. */
  readonly signal: AbortSignal;
}

/** The source no longer continues the mirror's log. */
export class Halt extends Error {
  /** False if stale metadata or a wrong address can be the cause, so that it may end by itself. */
  readonly isPermanent: boolean;

  constructor(message: string, { isPermanent = true } = {}) {
    super(message);
    this.isPermanent = isPermanent;
  }
}

/** A source is untrusted input, so only a violated invariant may stop the node. */
export function failureText(error: unknown): string {
  if (error instanceof Bug) throw error;
  return limitDetail(redact(reason(error)));
}

export function problem(message: string, topic = ""): MirrorProblem {
  return { topic, message: limitDetail(message), isWarning: false };
}

export function warning(message: string, topic = ""): MirrorProblem {
  return { ...problem(message, topic), isWarning: true };
}

/** Runs one step of a task. Its failure becomes a problem, so that the other steps still run. */
export function problemsOf(
  action: string,
  step: Promise<MirrorProblem[]>,
  topic = "",
): Promise<MirrorProblem[]> {
  return step.catch((error: unknown) => [
    problem(`Cannot ${action}: ${failureText(error)}`, topic),
  ]);
}

/** Resolves early when the context's signal aborts. */
export function delay({ clock, signal }: MirrorContext, ms: number): Promise<void> {
  return sleep(clock, ms, signal).catch(() => undefined);
}

/** Throws Refusal, or Fault "network". */
export async function updateMirror(
  { controller }: MirrorContext,
  { name: link, settings: { sourceClusterId } }: MirrorLink,
  update: Partial<MirrorUpdate>,
): Promise<void> {
  const none = { topic: null, halt: null, producer: null, acls: null, quotas: null };
  const request = { link, sourceClusterId, ...none, ...update };
  const { errorCode, errorMessage } = await controller.askApart(UpdateMirror, 0, request);
  if (errorCode !== 0) throw new Refusal(errorName(errorCode), errorMessage ?? undefined);
}
