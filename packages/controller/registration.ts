// Registers a controller's endpoints and supported features after each start (KIP-919). Below
// metadata.version 3.7-IV0 there are no registrations, and it waits for an upgrade.

import { type Clock, Fault, type NodeId, sleep, type Uuid } from "@odradek/base";
import {
  type ClusterImage,
  type EndpointImage,
  hasRecordType,
  METADATA_VERSION,
  type RegisteredFeature,
  registeredFeatures,
} from "@odradek/metadata";
import type { NodeConfig } from "@odradek/metadata/configs/mod";
import { minIsrFeature } from "@odradek/metadata/redundancy";
import type { RareLines } from "@odradek/network";
import { errorName } from "@odradek/protocol/errors";
import type { ControllerRegistration } from "@odradek/protocol/messages/controller_registration";
import type { RequestDraft } from "@odradek/protocol/schema/mod";

export interface RegistrationOptions {
  readonly controllerId: NodeId;
  readonly incarnationId: Uuid;
  readonly endpoints: readonly EndpointImage[];
  readonly features: readonly RegisteredFeature[];
  readonly image: () => ClusterImage;
  /** Asks the active controller, on whatever node. Rejects while there is none. */
  readonly ask: (body: RequestDraft<typeof ControllerRegistration>) => Promise<Answer>;
  readonly clock: Clock;
  readonly lines: RareLines;
  readonly signal: AbortSignal;
}

interface Answer {
  readonly errorCode: number;
  readonly errorMessage?: string | null;
}

const RETRY_MS = 500;

/** A combined node registers its `min.insync.replicas` as a broker. */
export function controllerFeatures({ roles, config }: NodeConfig): RegisteredFeature[] {
  return registeredFeatures().concat(roles.broker ? [] : [minIsrFeature(config)]);
}

/**
 * Resolves when the image shows this process, or the signal has aborted. Throws Fault
 * "configuration" if the cluster rejects the node's configuration.
 */
export async function registerController(options: RegistrationOptions): Promise<void> {
  const { controllerId, incarnationId, image, clock, signal } = options;
  const isKnown = (): boolean =>
    image().controllers.get(controllerId)?.incarnationId === incarnationId;
  while (!signal.aborted && !isKnown()) {
    const isPossible =
      image().features.has(METADATA_VERSION) && hasRecordType(image(), "RegisterControllerRecord");
    if (isPossible) await askOnce(options);
    await sleep(clock, RETRY_MS, signal).catch(() => undefined);
  }
}

async function askOnce(options: RegistrationOptions): Promise<void> {
  // Who can't be asked is asked anew: the quorum tells by itself that nobody leads.
  const answer = await options.ask(bodyOf(options)).catch(() => undefined);
  if (answer === undefined || answer.errorCode === 0) return;
  const error = errorName(answer.errorCode);
  // It has led until now.
  if (error === "NOT_CONTROLLER") return;
  if (error === "INVALID_CONFIG") throw new Fault("configuration", answer.errorMessage ?? error);
  options.lines.write(`registration ${error}`, {
    level: "warn",
    fields: { error },
    text: `Cannot register with the active controller; retrying every ${RETRY_MS} ms: ` +
      `${answer.errorMessage ?? error}`,
  });
}

function bodyOf(
  { controllerId, incarnationId, endpoints, features }: RegistrationOptions,
): RequestDraft<typeof ControllerRegistration> {
  return {
    controllerId,
    incarnationId,
    zkMigrationReady: false,
    listeners: [...endpoints],
    features: [...features],
  };
}
