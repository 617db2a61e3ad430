// @kafkajs/confluent-schema-registry, for test/schemas/exchange.ts.

import { SchemaRegistry } from "@kafkajs/confluent-schema-registry";
import { convertLines, schemaOf, url } from "./lines.mjs";

const { origin, username, password } = new URL(url);
const registry = new SchemaRegistry({ host: origin, auth: { username, password } });
const register = (subject, { schemaType: type, ...schema }) =>
  registry.register({ type, ...schema }, { subject });

await convertLines({
  async write(given) {
    const { id } = await register(`${given.topic}-value`, await schemaOf(given, register));
    return { bytes: await registry.encode(id, given.value) };
  },
  read: (_, bytes) => registry.decode(bytes),
});
