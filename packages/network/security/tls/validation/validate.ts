// The one validation of TLS material: at startup, before a dynamic config is stored, and when a
// file changes. Whatever passes as a replacement also passes at the next startup.

import { Fault } from "@odradek/base";
import { subjectOf } from "../distinguished_name.ts";
import { storeName, type TlsSettings } from "../load_material.ts";
import { anchorsOf, type TlsMaterial, unsupportedSuites } from "../material.ts";
import { usageProblem } from "./key_usage.ts";
import { checkSuccessor, type SuccessionRules } from "./succession.ts";
import { type TrialFailure, trialHandshake } from "./trial_handshake.ts";
import {
  certificatesIn,
  chainWithIssuer,
  periodProblem,
  periodWarnings,
} from "./validity_period.ts";

/** What a node uses the TLS settings of one listener for. */
export interface TlsPurpose {
  readonly listener: string;
  /** Who else uses the listener: only clients, other brokers, or the controller quorum. */
  readonly peers: "clients" | "brokers" | "controllers";
  /** False: the node only connects to this listener of other nodes. */
  readonly listens: boolean;
}

export interface ValidationContext extends TlsPurpose {
  readonly settings: TlsSettings & SuccessionRules;
  /** Wall clock. */
  readonly nowMs: number;
}

/**
 * Throws Fault "configuration" unless the listener can complete a handshake. As in Kafka, the
 * inter-broker listener must also trust its own certificate. A controller listener need not: a
 * single controller may trust only the CA of its brokers.
 */
export async function validateMaterial(
  material: TlsMaterial,
  context: ValidationContext,
): Promise<void> {
  if (!context.listens) return;
  if (material.clientAuth !== "none" && material.trusted === undefined) {
    const why = "a certificate of any public CA would authenticate a client";
    const what = `Listener ${context.listener} cannot request certificates without a truststore`;
    reject(`${what}: ${why}; set ssl.truststore.location, and restart the node`);
  }
  const failure = await trialHandshake(material, material);
  if (failure === undefined) return;
  if (failure.of === "handshake" || context.peers === "brokers") {
    reject(selfTestText(material, failure, context));
  }
}

/**
 * Throws Fault "configuration" unless `next` may replace `current` on a running node. With
 * `checksPeers`, nodes that still have `current` and nodes that have `next` must be able to connect
 * to each other in both directions.
 */
export async function validateReplacement(
  current: TlsMaterial,
  next: TlsMaterial,
  context: ValidationContext & { readonly checksPeers: boolean },
): Promise<void> {
  const { settings, peers, nowMs } = context;
  checkSuccessor(current, next, settings);
  await validateMaterial(next, context);
  if (settings.isStrictReload === false) return;
  const invalid = leafProblem(next, nowMs);
  if (invalid !== undefined && leafProblem(current, nowMs) === undefined) {
    reject(`Cannot use ${keystoreName(settings)}: ${invalid}; ${PERIOD_REMEDY}`);
  }
  const revoked = next.revocations?.findInChain(certificatesIn(next.certificates));
  if (revoked && next.certificates !== current.certificates) {
    reject(`Cannot use ${keystoreName(settings)}: it is revoked (${revoked}); issue a new one`);
  }
  const unusable = serverUsageText(next, context);
  if (unusable !== undefined && serverUsageText(current, context) === undefined) {
    reject(`Cannot use ${keystoreName(settings)}: ${unusable}`);
  }
  // Material that does not work with itself, such as an expired certificate, is no yardstick.
  if (peers === "clients" || (await trialHandshake(current, current)) !== undefined) return;
  const own = await trialHandshake(next, next);
  if (own !== undefined) reject(selfTestText(next, own, context));
  if (!context.checksPeers) return;
  const failure = (await trialHandshake(next, current)) ?? (await trialHandshake(current, next));
  if (failure === undefined) return;
  const why = `nodes with the old and new ones cannot connect to each other (${failure.reason})`;
  const remedy =
    failure.of === "handshake"
      ? "keep a protocol and a cipher suite in common until all nodes have changed"
      : "add the new CA to the truststores of all nodes before you replace a keystore";
  reject(`Cannot use the new TLS settings of listener ${context.listener}: ${why}; ${remedy}`);
}

/** One line for each problem that does not keep the listener from working, or not yet. */
export async function materialWarnings(
  material: TlsMaterial,
  context: ValidationContext,
): Promise<string[]> {
  const { listener, peers, listens, settings, nowMs } = context;
  const prefix = `Listener ${listener}: `;
  const warnings = periodWarnings(material, nowMs).map(
    (warning) => `${prefix}${warning}; see ${keystoreName(settings)}`,
  );
  const unusable = serverUsageText(material, context);
  if (unusable !== undefined) warnings.push(`${prefix}${unusable}; see ${keystoreName(settings)}`);
  for (const problem of anchorsOf(material).unusable(nowMs)) {
    warnings.push(`${prefix}${problem}; replace it in ${settings.trustStore?.keys.store}`);
  }
  const unsupported = unsupportedSuites(material.ciphers);
  if (unsupported.length > 0) {
    warnings.push(`${prefix}unsupported cipher suites are ignored: ${unsupported.join(", ")}`);
  }
  const [leaf] = certificatesIn(material.certificates);
  if (material.unusedKeys !== undefined && leaf !== undefined) {
    const count = `${keystoreName(settings)} has ${material.unusedKeys + 1} private keys`;
    const type = leaf.publicKey.asymmetricKeyType?.toUpperCase();
    const used = `the ${type} key of "${subjectOf(leaf.raw)}"`;
    warnings.push(`${prefix}${count}, but only ${used} is used; keep one key in each keystore`);
  }
  for (const warning of material.revocations?.warnings(certificatesIn(material.certificates)) ??
    []) {
    warnings.push(`${prefix}${warning}; see ${settings.crl?.key}`);
  }
  if (material.hasIgnoredCrl && material.revocations === undefined) {
    warnings.push(`${prefix}the CRL in the truststore has no effect; set odradek.ssl.crl.location`);
  }
  const isUnchecked = peers === "controllers" && listens;
  const failure = isUnchecked ? await trialHandshake(material, material) : undefined;
  if (failure !== undefined) {
    const effect = "other controllers with the same settings cannot connect to this one";
    warnings.push(`${prefix}${effect}. ${selfTestText(material, failure, context)}`);
  }
  return warnings;
}

const PERIOD_REMEDY = "renew it, or correct the clock of this machine";

/** Only a warning at startup: as in Kafka, clients that skip verification can still connect. */
function serverUsageText(material: TlsMaterial, { listens }: TlsPurpose): string | undefined {
  const problem = listens ? usageProblem(material, "server") : undefined;
  return problem && `${problem}, so clients reject it; issue it again with that usage`;
}

/** Explains a failed handshake of `material` with itself. */
function selfTestText(
  material: TlsMaterial,
  { of, reason }: TrialFailure,
  { listener, settings, nowMs }: ValidationContext,
): string {
  const keystore = keystoreName(settings);
  if (of === "handshake") {
    const { ciphers = "ssl.cipher.suites", protocols = "ssl.enabled.protocols" } =
      settings.keys ?? {};
    const remedy = `make ${ciphers} and ${protocols} match the key in ${keystore}`;
    return `Listener ${listener} cannot complete a TLS handshake (${reason}); ${remedy}`;
  }
  const where = `nodes connect to each other on listener ${listener}`;
  if (reason === "INVALID_PURPOSE") {
    const why = `${where}, but its certificate does not allow ${of} authentication`;
    const other = of === "client" ? ", or set ssl.client.auth=none and use SASL" : "";
    return `Cannot use ${keystore}: ${why}; add the extended key usage ${of}Auth${other}`;
  }
  const [invalid] = chainWithIssuer(material).flatMap((one) => periodProblem(one, nowMs) ?? []);
  if (invalid !== undefined && /^CERT_(HAS_EXPIRED|NOT_YET_VALID)$/.test(reason)) {
    return `Cannot use ${keystore}: ${where}, but ${invalid}; ${PERIOD_REMEDY}`;
  }
  const { trustStore } = settings;
  const truststore = trustStore === undefined ? "ssl.truststore.location" : storeName(trustStore);
  const why = `${where}, but it does not trust its own certificate (${reason})`;
  return `Cannot use ${keystore} with ${truststore}: ${why}; add its CA to the truststore`;
}

/** Only the leaf counts: clients may build a path around an expired cross-signed certificate. */
function leafProblem({ certificates }: TlsMaterial, nowMs: number): string | undefined {
  const [leaf] = certificatesIn(certificates);
  return leaf && periodProblem(leaf, nowMs);
}

function keystoreName({ keyStore }: TlsSettings): string {
  return keyStore === undefined ? "ssl.keystore.location" : storeName(keyStore);
}

function reject(message: string): never {
  throw new Fault("configuration", message);
}
