// Configuration in a report keeps what is harmless, and nothing else, whatever its syntax is.

import { readFile } from "node:fs/promises";
import * as fc from "fast-check";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { parse, stringify } from "yaml";
import { withoutSecrets } from "../kubernetes/objects.ts";
import { redactedFile } from "./files.ts";

const test = suite("report/redaction");

const COMPOSE = "docker/compose.yml";
const PROPERTIES = "reports/configs/pod.cfg";

async function shown(file: string, text: string): Promise<string> {
  return Buffer.concat(await Array.fromAsync(redactedFile(text, file))).toString();
}

test("the project's own compose file keeps its settings", async () => {
  const text = await readFile(new URL("../../../../docker-compose.yml", import.meta.url), "utf8");
  const [before, after] = [parse(text, { merge: true }), parse(await shown(COMPOSE, text))];
  for (const field of ["image", "environment", "ports", "volumes"]) {
    assert.equal(after.services["broker-1"][field], before.services["broker-1"][field], field);
  }
});

test("properties keep known keys and references, and lose comments and stray lines", async () => {
  const text =
    "# was: x\nlog.dirs /d\nplugin.url=x\nssl.key.password=${file:/a:b}\n" +
    "ssl.keystore.key=x\nMIIEvQIBADANBg\nkqhkiG9w0BAQ==\nlistener.name.a.ssl.client.auth:none\n";
  assert.is(
    await shown(PROPERTIES, text),
    "log.dirs=/d\nplugin.url=<hidden>\nssl.key.password=${file:/a:b}\n" +
      "ssl.keystore.key=<hidden>\n<hidden>\nlistener.name.a.ssl.client.auth=none\n",
  );
});

test("a JAAS file keeps its sections, modules and users", async () => {
  const text = 'KafkaServer { a.PlainLoginModule required username="a" user_a = x y=z; };';
  assert.is(
    await shown(PROPERTIES, text),
    'KafkaServer {\n  a.PlainLoginModule\n    username="a"\n    user_a="<hidden>"\n' +
      '    <hidden>="<hidden>";\n};\n',
  );
});

test("command lines keep commands, flags and harmless settings", async () => {
  const command = "odradek start a.properties --override node.id=1 --override a.b=x -px --pin x";
  const environment = ["KAFKA_OPTS=-Xmx1g -Da=x -Djava.security.auth.login.config=/j"];
  const text = stringify({ services: { a: { command, environment } } });
  assert.equal(parse(await shown(COMPOSE, text)).services.a, {
    command:
      "odradek start a.properties --override node.id=1 --override a.b=<hidden> <hidden> " +
      "--pin <hidden>",
    environment: ["KAFKA_OPTS=-Xmx1g -Da=<hidden> -Djava.security.auth.login.config=/j"],
  });
});

test("a resource keeps what explains its state", () => {
  const container = {
    name: "kafka",
    image: "odradek:1",
    env: [
      { name: "KAFKA_NODE_ID", value: "1" },
      { name: "A", valueFrom: { secretKeyRef: { name: "users", key: "admin" } } },
    ],
    resources: { limits: { cpu: "2", memory: "1Gi" } },
    readinessProbe: { httpGet: { path: "/readyz", port: 9404 } },
    volumeMounts: [{ name: "data", mountPath: "/data" }],
  };
  const pod = {
    kind: "Pod",
    metadata: { name: "a", labels: { app: "b" }, annotations: { "strimzi.io/revision": "c" } },
    spec: { containers: [container], nodeName: "d" },
    status: { phase: "Running", conditions: [{ type: "Ready", status: "False", reason: "E" }] },
  };
  assert.equal(withoutSecrets(pod), pod);
});

test("a file that cannot be parsed safely is left out", async () => {
  const doubling = Array.from({ length: 40 }, (_, i) => `a${i + 1}: &a${i + 1} [*a${i}, *a${i}]`);
  const texts = [
    "a: [x\nb: c",
    "a: x\n---\nb: x",
    "x",
    "a: &a [*a]",
    `a0: &a0 x\n${doubling.join("\n")}`,
  ];
  for (const text of texts) assert.match(await shown(COMPOSE, text), /^# Omitted: [^\n]*\n$/);
  assert.match(await shown(PROPERTIES, "a".repeat(5 << 20)), /more than 4194304 bytes/);
  assert.is(await shown(PROPERTIES, "a.b=\\uxyz"), "<hidden>\n");
});

test("a file that is not Unicode text is left out", async () => {
  for (const encoding of ["latin1", "utf16le"] as const) {
    const bytes = Buffer.from("ssl.key.password=geheimü", encoding);
    const parts = await Array.fromAsync(redactedFile(bytes, "reports/configs/server.properties"));
    assert.match(Buffer.concat(parts).toString(), /^# Omitted: [^=]*; save it as UTF-8\n$/);
  }
});

test("no secret survives under an unknown name, in any style of YAML", async () => {
  const noise = fc.string({ unit: fc.constantFrom(..."a1 \n\"'\\$:#=,{}-/"), maxLength: 6 });
  const secrets = fc.tuple(noise, noise).map(([before, after]) => `${before}Zq7Xv${after}`);
  const styles = fc.record({
    collectionStyle: fc.constantFrom("block" as const, "flow" as const),
    defaultStringType: fc.constantFrom("PLAIN" as const, "QUOTE_SINGLE" as const),
    lineWidth: fc.constantFrom(0, 50),
  });
  const property = fc.asyncProperty(secrets, styles, async (secret, style) => {
    const quoted = `'${secret.replaceAll("'", `'"'"'`)}'`;
    const service = {
      environment: { A: secret, name: secret },
      labels: [`b=${secret}`],
      command: ["run", "--pin", secret, `c.d=${secret}`],
      entrypoint: `run --pin ${quoted} E_F=${quoted}`,
      unknown: { g: [secret] },
    };
    const text = await shown(COMPOSE, stringify({ "x-h": secret, services: { service } }, style));
    assert.not.match(text, "Zq7Xv");
    assert.match(text, "entrypoint");
  });
  await fc.assert(property, { seed: 1, numRuns: 200 });
});

test.run();
