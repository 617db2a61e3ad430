// What specs get in place of kafkajs' inner modules. modules.ts says which module becomes what.

import { randomUUID } from "node:crypto";
import * as client from "kafkajs";

export { createAdmin, createConsumer, createProducer } from "./factories.ts";
export * as testHelpers from "./spec_setup.ts";
export { client, randomUUID };

export const { ConfigResourceTypes, AclResourceTypes, AclOperationTypes } = client;
export const { AclPermissionTypes, ResourcePatternTypes, AssignerProtocol } = client;
export const DefaultPartitioner = client.Partitioners?.DefaultPartitioner;
export const LegacyPartitioner = client.Partitioners?.LegacyPartitioner;
export const roundRobin = client.PartitionAssigners?.roundRobin;
export const compression = { Types: client.CompressionTypes, Codecs: client.CompressionCodecs };

/** Specs hand it to a cluster and to a client, which has one of its own. */
export class Emitter {}

/** Specs spy on its prototype. A spec that waits for a call fails with every client. */
export class Broker {
  deleteRecords(): void {}
}
