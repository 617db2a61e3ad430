// Simulated brokers with an authorizer, whose own principal is not a super user.

import { type AclText, aclOf } from "@odradek/metadata/testing/acls";
import type { AuditTrail } from "@odradek/network/audit/event";
import { CreateAcls } from "@odradek/protocol/messages/create_acls";
import * as assert from "uvu/assert";
import { House } from "../../simulation/node/house.ts";
import { type Client, errorsIn } from "./client.ts";

export const CLIENTS = 9094;
export const CONTROLLER = 9093;
const JAAS = "org.apache.kafka.common.security.plain.PlainLoginModule required";
export const SECOND = "10.0.0.22";

/** A node with the users admin, alice and bob, of whom the first may do everything. */
export function settingsOf(host: string): Record<string, string | number> {
  const users = ["admin", "alice", "bob"].map((name) => `user_${name}="${name}"`);
  return {
    "listeners": `PLAINTEXT://${host}:9092,CLIENTS://${host}:${CLIENTS},CONTROLLER://${host}:9093`,
    "listener.security.protocol.map":
      "PLAINTEXT:PLAINTEXT,CLIENTS:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT",
    "inter.broker.listener.name": "PLAINTEXT",
    "sasl.enabled.mechanisms": "PLAIN",
    "listener.name.clients.plain.sasl.jaas.config": `${JAAS} ${users.join(" ")};`,
    "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "super.users": "User:admin",
    "cluster.id": "AAAAAAAAQACAAAAAAAAAAQ",
  };
}

export async function allow(admin: Client, ...texts: readonly AclText[]): Promise<void> {
  const creations = texts.map((text) => {
    const { id: _, patternType: resourcePatternType, ...acl } = aclOf(text);
    return { ...acl, resourcePatternType };
  });
  assert.equal(errorsIn(await admin.ask(CreateAcls, 3, { creations })), []);
}

/** A second broker in the world of the first, known by its address alone. */
export async function startSecond({ world }: House, audit?: AuditTrail): Promise<House> {
  const house = new House({
    world,
    audit,
    name: SECOND,
    settings: {
      ...settingsOf(SECOND),
      "process.roles": "broker",
      "node.id": 2,
      "listeners": `PLAINTEXT://${SECOND}:9092,CLIENTS://${SECOND}:${CLIENTS}`,
      "controller.quorum.bootstrap.servers": "node-1:9093",
    },
  });
  await house.start();
  return house;
}
