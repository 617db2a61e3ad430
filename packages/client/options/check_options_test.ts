// Unknown option names.

import { Fault } from "@odradek/base";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { connect } from "../connect.ts";
import { FakeCluster } from "../testing/fake_cluster.ts";

const test = suite("options/check_options");

const SASL = { mechanism: "PLAIN", username: "u", password: "secret" };

const clusterWith = (options: object) => new FakeCluster().cluster(options);

function messageOf(call: () => unknown): string {
  try {
    call();
  } catch (error) {
    assert.ok(error instanceof Fault && error.kind === "configuration", String(error));
    return (error as Fault).message;
  }
  return "accepted";
}

test("an unknown option is rejected with the right name", () => {
  const cases = {
    "linger.ms": "use lingerMs",
    linger: "use lingerMs",
    compresion: "use compression",
    "batch.size": "use batchBytesMax",
    toString: "expected acks, idempotent, ",
    sasl: "expected acks, idempotent, ",
  };
  for (const [name, remedy] of Object.entries(cases)) {
    const message = messageOf(() => clusterWith({}).producer({ [name]: 5 }));
    assert.match(message, `Unknown option "${name}" of producer(): ${remedy}`);
  }
});

test("connect rejects unknown options at any depth, and shows no value", () => {
  const cases: [object, string][] = [
    [{ ssl: { ca: "secret" } }, '"ssl" of connect(): use tls'],
    [{ ssl: false }, '"ssl" of connect(): use tls'],
    [{ TLS: true }, '"TLS" of connect(): use tls'],
    [{ "ssl.ca.location": "secret" }, '"ssl.ca.location" of connect(): expected clientId, '],
    [{ "security.protocol": "SASL_SSL" }, '"security.protocol" of connect(): use tls and sasl'],
    [{ sals: SASL }, '"sals" of connect(): use sasl'],
    [{ login: SASL }, '"login" of connect(): expected '],
    [{ password: "secret" }, '"password" of connect(): expected '],
    [{ sasl: { ...SASL, pasword: "secret" } }, '"pasword" of sasl: use password'],
    [{ tls: { rejectUnauthorized: false } }, '"rejectUnauthorized" of tls: use ca'],
    [{ tls: { checksHost: false } }, '"checksHost" of tls: expected ca, '],
    [{ retryBackoff: { firstMs: 1 } }, '"firstMs" of retryBackoff: expected initialMs, maxMs'],
  ];
  for (const [options, expected] of cases) {
    const message = messageOf(() => connect("127.0.0.1:1", options));
    assert.match(message, `Unknown option ${expected}`);
    assert.not.match(message, "secret");
  }
});

test("a backoff takes partial options, and the settings of a cluster are valid options", () => {
  const { settings } = clusterWith({
    sasl: SASL,
    retryBackoff: { initialMs: 5000 },
    reconnectBackoff: { maxMs: 70 },
  });
  assert.equal(settings.retryBackoff, { initialMs: 5000, maxMs: 5000 });
  assert.equal(settings.reconnectBackoff, { initialMs: 50, maxMs: 70 });
  assert.not.match(JSON.stringify(settings), "secret");
  assert.equal(clusterWith(settings).settings, settings);
  assert.throws(() => clusterWith({ retryBackoff: 100 }), /expected an object/);
  assert.throws(() => clusterWith({ retryBackoff: { maxMs: -1 } }), /Invalid maxMs -1/);
});

test.run();
