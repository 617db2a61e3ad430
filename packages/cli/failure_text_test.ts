// What a command adds to a failure: the property to set, or where the missing right is named.

import { Fault } from "@odradek/base";
import { BrokerRefused } from "@odradek/client/refused";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { failureText } from "./failure_text.ts";

const test = suite("failure text");

test("failureText names the property that fixes TLS", () => {
  const said = (message: string): string => failureText(new Fault("configuration", message));
  const untrusted = "No TLS with a:1: the server's certificate is not trusted";
  assert.match(
    said("a:1 requires TLS, but the client uses plaintext"),
    /; set security\.protocol to SSL or/,
  );
  assert.match(said(`${untrusted} (SELF_SIGNED_CERT_IN_CHAIN)`), /; set ssl\.truststore\.location/);
  assert.is(said(`${untrusted} (CERT_HAS_EXPIRED)`), `${untrusted} (CERT_HAS_EXPIRED)`);
  assert.is(said("other"), "other");
});

test("failureText says where the missing right is named", () => {
  const refused = new BrokerRefused("TOPIC_AUTHORIZATION_FAILED", "Authorization failed.");
  const remedy =
    "the node's log shows which permission is missing; grant it with `odradek acls add`";
  assert.is(failureText(refused), `Authorization failed; ${remedy}`);
});

test.run();
