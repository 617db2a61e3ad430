// Configurations of access control that keep a node from starting, since it would be more open, or
// more closed, than its operator meant.

import { Fault } from "@odradek/base";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { readNodeConfig } from "../configs/node_config.ts";
import { configOf } from "../configs/resolved_config.ts";
import { AUTHORIZER_CLASSES, superUsersOf } from "./settings.ts";

const test = suite("access settings");

const NODE = `process.roles=broker,controller
node.id=1
controller.quorum.bootstrap.servers=localhost:9093
listeners=PLAINTEXT://localhost:9092,CONTROLLER://localhost:9093
controller.listener.names=CONTROLLER
`;

function read(...settings: readonly string[]): string | readonly string[] {
  try {
    const properties = NODE + settings.join("\n");
    return readNodeConfig({ properties, environment: {}, overrides: [] }).warnings;
  } catch (error) {
    if (error instanceof Fault) return error.message;
    throw error;
  }
}

test("a node refuses settings of access control that it cannot keep", () => {
  const [own] = AUTHORIZER_CLASSES;
  const on = `authorizer.class.name=${own}`;
  const refused: [settings: string[], why: RegExp][] = [
    [["authorizer.class.name=com.example.Mine"], /com\.example\.Mine.*Java classes.*use org\./],
    [[on, "super.users=admin"], /super\.users.*needs its type, as in User:admin/],
    [[on, "super.users=User:a;b"], /super\.users/],
    [[on, "early.start.listeners=PLAINTEXT"], /early\.start\.listeners.*"CONTROLLER"/],
  ];
  for (const [settings, why] of refused) assert.match(String(read(...settings)), why);
  for (const name of AUTHORIZER_CLASSES) {
    assert.equal(read(`authorizer.class.name=${name}`, "super.users=User:a;User:CN=b,O=c"), []);
  }
  assert.equal(read("early.start.listeners=PLAINTEXT"), []);
  const open = read(on, "allow.everyone.if.no.acl.found=true");
  assert.match(String(open), /any client can act as a broker/);
});

test("superUsersOf separates principals by semicolons", () => {
  const config = configOf({ "super.users": " User:a ; User:CN=b,O=c;;" });
  assert.equal(superUsersOf(config), ["User:a", "User:CN=b,O=c"]);
  assert.equal(superUsersOf(configOf({})), []);
});

test.run();
